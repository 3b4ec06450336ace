package sharedconfig

import (
	"crypto/ed25519"
	"fmt"
	"net/netip"
	"testing"

	"srr/internal/sharedconfig/history"
)

// BenchmarkLongHistory reads and verifies 5,000 stored revisions, each of which changes one of 1,000 services.
func BenchmarkLongHistory(b *testing.B) {
	public, key, _ := ed25519.GenerateKey(nil)
	at := netip.MustParseAddrPort("192.0.2.1:1")
	trust := &history.Trust{Members: []history.Member{{Name: "n1", RouterID: 1, Peer: at, Vote: at, TLSKey: []byte{1}, RecordKey: public}}}
	pki := b.TempDir()
	s, next := newStore(pki), history.Revision{Number: 1, Author: "n1", Trust: trust}
	var all Batch
	for i := range 5000 {
		text := fmt.Sprintf("services:\n  s%d: {addresses: [192.0.2.2], priority: %d}\n", i%1000, i)
		next.Documents = hashes(map[string]string{fmt.Sprint("service/s", i%1000): text})
		signed, err := history.Sign(next, func(message []byte) ([]byte, error) { return ed25519.Sign(key, message), nil })
		if err != nil {
			b.Fatal(err)
		}
		all.Revisions, all.Texts = append(all.Revisions, signed), append(all.Texts, text)
		next = history.Next("n1", &history.Entry{Revision: next, ID: signed.ID()})
	}
	if err := s.append(all, next.Parents[0]); err != nil {
		b.Fatal(err)
	}
	b.ReportAllocs()
	for b.Loop() {
		if _, err := ReadTrust(pki); err != nil {
			b.Fatal(err)
		}
	}
}
