package signed_test

import (
	"crypto/ed25519"
	"errors"
	"testing"

	"srr/internal/base/routerid"
	"srr/internal/medium"
	"srr/internal/medium/signed"
	"srr/internal/medium/signed/signedtest"
)

func record(t testing.TB, author routerid.ID, counter uint64, k ed25519.PrivateKey) []byte {
	t.Helper()
	b, err := medium.Encode("lab", medium.Record{
		Author: author, Version: medium.Version{Incarnation: 1, Counter: counter}, Node: &medium.Node{Name: "n"},
	})
	if err != nil || k == nil {
		return b
	}
	return signedtest.Sign(b, k)
}

func TestBook(t *testing.T) {
	p := signedtest.New(1, 1)
	b := signed.NewKeyring(p)
	expect := func(what string, err, want error) {
		t.Helper()
		if !errors.Is(err, want) || want != nil && !errors.Is(err, medium.ErrNotTrusted) {
			t.Errorf("%s: %v, want %v", what, err, want)
		}
	}
	expect("our own", b.Verify(1, record(t, 1, 1, signedtest.Key(1))), nil)
	expect("before its certificate", b.Verify(2, record(t, 2, 1, signedtest.Key(2))), signed.ErrUnknownKey)
	expect("its certificate", b.Learn(2, signedtest.Certificate(2, signedtest.Key(2))), nil)
	expect("after it", b.Verify(2, record(t, 2, 1, signedtest.Key(2))), nil)
	expect("unsigned", b.Verify(2, record(t, 2, 1, nil)), medium.ErrUnsigned)
	expect("another author's key", b.Verify(2, record(t, 2, 1, signedtest.Key(1))), signed.ErrUnknownKey)
	forged := record(t, 2, 1, signedtest.Key(2))
	forged[len(forged)-100] ^= 1
	expect("changed", b.Verify(2, forged), signed.ErrForged)
	expect("another author's certificate", b.Learn(3, signedtest.Certificate(2, signedtest.Key(3))), signed.ErrCertificate)
	expect("no certificate", b.Learn(3, []byte("x")), signed.ErrCertificate)
	expect("its second key", b.Learn(2, signedtest.Certificate(2, signedtest.Key(4))), nil)
	expect("by its second key", b.Verify(2, record(t, 2, 2, signedtest.Key(4))), nil)
	expect("by its first", b.Verify(2, record(t, 2, 2, signedtest.Key(2))), nil)
	if b.Stale() {
		t.Error("stale")
	}
	p.Revoke(2)
	if !b.Stale() {
		t.Error("not stale")
	}
	b.Renew()
	expect("revoked", b.Learn(2, signedtest.Certificate(2, signedtest.Key(2))), signed.ErrCertificate)
	expect("by a revoked key", b.Verify(2, record(t, 2, 3, signedtest.Key(2))), signed.ErrUnknownKey)
	expect("our own still", b.Verify(1, record(t, 1, 2, signedtest.Key(1))), nil)
}

// Replayed old certificates do not exhaust memory.
func TestKeyringIsBounded(t *testing.T) {
	b := signed.NewKeyring(signedtest.New(1, 1))
	for seed := range byte(200) {
		if err := b.Learn(2, signedtest.Certificate(2, signedtest.Key(seed))); err != nil {
			t.Fatal(err)
		}
	}
	good := 0
	for seed := range byte(200) {
		if b.Verify(2, record(t, 2, 1, signedtest.Key(seed))) == nil {
			good++
		}
	}
	if good != 32 {
		t.Errorf("%d keys count", good)
	}
}

// BenchmarkVerify3000 measures verifying 3,000 records once each: a node of the largest cluster that joins.
func BenchmarkVerify3000(b *testing.B) {
	book := signed.NewKeyring(signedtest.New(1, 1))
	records := make([][]byte, 3000)
	for i := range records {
		records[i] = record(b, 1, uint64(i)+1, signedtest.Key(1))
	}
	for b.Loop() {
		for _, r := range records {
			if err := book.Verify(1, r); err != nil {
				b.Fatal(err)
			}
		}
	}
}

// BenchmarkSign measures the cost of signing one record.
func BenchmarkSign(b *testing.B) {
	plain, key := record(b, 1, 1, nil), signedtest.Key(1)
	for b.Loop() {
		_ = signedtest.Sign(plain, key)
	}
}
