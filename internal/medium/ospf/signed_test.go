package ospf

import (
	"crypto/ed25519"
	"errors"
	"strings"
	"testing"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/frr/ospfapi/ospfapitest"
	"srr/internal/medium"
	"srr/internal/medium/mediumtest"
	"srr/internal/medium/signed"
	"srr/internal/medium/signed/signedtest"
)

func nodeRecord(author routerid.ID, counter uint64) medium.Record {
	return medium.Record{Author: author, Version: medium.Version{Incarnation: 1, Counter: counter}, Node: &medium.Node{Name: "n"}}
}

// End to end: records are signed, flooded and verified, also after a revocation and with a new key.
func TestSignedMedium(t *testing.T) {
	s := ospfapitest.New(t, self)
	authority := signedtest.New(self, 1)
	o := observe(t, s, func(o *Options) {
		o.Signatures, o.Ping, o.Audit = Signatures{Mode: signed.Require, Authority: authority}, 20*time.Millisecond, 50*time.Millisecond
	})
	o.Wait("up", quick, up)
	mine := nodeRecord(self, 1)
	o.Set(mine)
	o.Wait("the echo", quick, has(mine))

	theirs := signedtest.Key(2)
	install := func(id uint32, r medium.Record, key ed25519.PrivateKey) {
		s.Install(keyOf(r, id), 0, signedtest.Payload(t, r, key))
	}
	r := record(other, 1, 1)
	install(1, r, theirs)
	install(2, nodeRecord(other, 1), nil)
	install(3, signedtest.CertificateRecord(other, theirs), theirs)
	o.Wait("the signed record", quick, has(r))
	o.Wait("not the other, and an alarm", quick, func(v *mediumtest.View) bool {
		return !v.Has(medium.Key{Author: other}, medium.Version{Incarnation: 1, Counter: 1}) && complains(v, medium.ErrUnsigned)
	})

	before := own(s)
	authority.Change(3)
	eventually(t, "all under the new key", func() bool {
		keys := own(s)
		return len(keys) == 2 && keys[0] != before[0] && keys[1] != before[0] && keys[0] != before[1] && keys[1] != before[1]
	})
	o.Wait("the echo of the same", quick, has(mine))
	authority.Revoke(other)
	o.Wait("the revoked is gone, without an alarm", quick, func(v *mediumtest.View) bool { return !has(r)(v) && !complains(v, signed.ErrCertificate) })
	install(4, signedtest.CertificateRecord(other, theirs), theirs)
	o.Wait("an alarm for its new LSAs", quick, func(v *mediumtest.View) bool { return complains(v, signed.ErrCertificate) })
	o.Wait("still up, ours still there", 0, func(v *mediumtest.View) bool { return v.Up && v.Ups == 1 && has(mine)(v) })
}

// A node that no other trusts has lost the medium: it stops the services that the others take over. In warn mode it
// carries on.
func TestDisowned(t *testing.T) {
	for _, mode := range []signed.Mode{signed.Warn, signed.Require} {
		s := ospfapitest.New(t, self)
		authority := signedtest.New(self, 1)
		o := observe(t, s, func(o *Options) {
			o.Signatures, o.Ping = Signatures{Mode: mode, Authority: authority}, 20*time.Millisecond
		})
		o.Wait("up", quick, up)
		mine := nodeRecord(self, 1)
		o.Set(mine)
		o.Wait("the echo", quick, has(mine))
		authority.Revoke(self)
		if mode == signed.Warn {
			o.Wait("the alarm", quick, func(v *mediumtest.View) bool { return v.Up && complains(v, signed.ErrCertificate) })
			continue
		}
		o.Wait("down", quick, func(v *mediumtest.View) bool {
			return !v.Up && refused(medium.Key{}, "no other node trusts this one")(v)
		})
		authority.Reinstate(self)
		o.Wait("up with a new certificate", quick, func(v *mediumtest.View) bool { return v.Up && v.Ups == 2 })
	}
}

func complains(v *mediumtest.View, want error) bool {
	for _, e := range v.Events {
		if r, ok := e.(medium.Rejected); ok && errors.Is(r.Err, want) {
			return true
		}
	}
	return false
}

// A node that must sign and cannot would run services that no other node knows of.
func TestSignaturesNeedAKey(t *testing.T) {
	o := Options{Cluster: "lab", RouterID: self, Signatures: Signatures{Mode: signed.Warn, Authority: nothing{}}}
	if err := New(o).Run(t.Context(), func(medium.Event) {}); err == nil || !strings.Contains(err.Error(), "no key") {
		t.Errorf("%v", err)
	}
}

type nothing struct{ signed.Authority }

func (nothing) Signer() *signed.Signer { return nil }
func (nothing) Version() uint64        { return 0 }

// A record forged in this node's name is flushed.
func TestForgedInOurName(t *testing.T) {
	s := ospfapitest.New(t, self)
	o := observe(t, s, func(o *Options) {
		o.Signatures, o.Audit = Signatures{Mode: signed.Require, Authority: signedtest.New(self, 1)}, 50*time.Millisecond
	})
	o.Wait("up", quick, up)
	mine := nodeRecord(self, 1)
	o.Set(mine)
	o.Wait("the echo", quick, has(mine))
	s.Install(keyOf(mine, 0x777777), 0, signedtest.Payload(t, nodeRecord(self, 9), nil))
	o.Wait("the alarm", quick, func(v *mediumtest.View) bool { return complains(v, medium.ErrUnsigned) && has(mine)(v) })
	eventually(t, "the flush", func() bool { return len(own(s)) == 2 })
}

// The mode changes while records are flooded: none of ours vanishes, and untrusted ones are no longer used.
func TestModeChanges(t *testing.T) {
	s := ospfapitest.New(t, self)
	m := New(Options{Cluster: "lab", RouterID: self, Address: s.Addr(), Ping: 20 * time.Millisecond, Instance: yes})
	o := mediumtest.Observe(t, ready{m}, 0)
	o.Wait("up", quick, up)
	mine, theirs := nodeRecord(self, 1), nodeRecord(other, 1)
	put(t, s, theirs, 1, 0)
	o.Set(mine)
	o.Wait("both", quick, func(v *mediumtest.View) bool { return has(mine)(v) && has(theirs)(v) })
	authority := signedtest.New(self, 1)
	if err := m.SetSignatures(Signatures{Mode: signed.Warn, Authority: nothing{}}); err == nil {
		t.Error("no key is needed")
	}
	set := func(mode signed.Mode) {
		if err := m.SetSignatures(Signatures{Mode: mode, Authority: authority}); err != nil {
			t.Fatal(err)
		}
	}
	set(signed.Warn)
	o.Wait("an alarm", quick, func(v *mediumtest.View) bool { return complains(v, medium.ErrUnsigned) && has(theirs)(v) })
	eventually(t, "signed, and with a certificate", func() bool { return len(own(s)) == 2 })
	set(signed.Require)
	o.Wait("not the unsigned", quick, func(v *mediumtest.View) bool { return !has(theirs)(v) && has(mine)(v) })
	set(signed.Off)
	o.Wait("both again", quick, func(v *mediumtest.View) bool { return has(theirs)(v) && has(mine)(v) && v.Ups == 1 })
	eventually(t, "without a certificate", func() bool { return len(own(s)) == 1 })
}

// ready is a network whose first node has a medium already.
type ready struct{ m *Medium }

func (r ready) Medium(int) medium.Medium { return r.m }
func (ready) Go(_ int, f func())         { go f() }
func (ready) Crash(int)                  {}
func (ready) Restore(int)                {}
