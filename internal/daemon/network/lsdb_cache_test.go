package network

import (
	"errors"
	"maps"
	"slices"
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/base/clock"
	"srr/internal/base/routerid"
	"srr/internal/config"
	"srr/internal/daemon/subsystem/subsystemtest"
	"srr/internal/medium"
	"srr/internal/medium/signed/signedtest"
	"srr/internal/ospf/packet"
	"srr/internal/routing/lan"
	"srr/internal/service"
)

// TestRecordIsShownInFull: an operator can see the fields on which other nodes base decisions.
func TestRecordIsShownInFull(t *testing.T) {
	moved := medium.Intent{
		Kind: medium.IntentPrefer, Target: 0x0a000003, Author: "op", Reason: "test",
		Version: medium.IntentVersion{Counter: 7, Incarnation: 1, Author: 0x0a000002},
	}
	gone := medium.Confirmation{Service: "disk", Node: 0x0a000003, Incarnation: 9}
	b := &lsdbCache{cfg: &config.Config{Cluster: "shop"}}
	for _, c := range []struct {
		record medium.Record
		want   []string
	}{
		{medium.Record{Node: &medium.Node{
			Name: "n1", Intents: []medium.UnitIntent{{Unit: service.Unit{Name: "g", Group: true}, Intent: moved}}, Confirmed: []medium.Confirmation{gone},
		}}, []string{
			`of group g: intent move to 10.0.0.3, by "op" because "test", counter 7 of 10.0.0.2`,
			"confirmed: disk does not run on 10.0.0.3, incarnation 9",
		}},
		{medium.Record{Instance: &medium.Instance{
			Service: "disk", State: service.Stopped, Intent: moved, Unknown: []routerid.ID{0x0a000004}, Confirmed: []medium.Confirmation{gone},
		}}, []string{
			`intent move to 10.0.0.3, by "op" because "test", counter 7 of 10.0.0.2`, "unknown on [10.0.0.4]",
			"confirmed: disk does not run on 10.0.0.3, incarnation 9",
		}},
	} {
		c.record.Author, c.record.Version = 0x0a000001, medium.Version{Incarnation: 1, Counter: 1}
		data, err := medium.Encode("shop", c.record)
		if err != nil {
			t.Fatal(err)
		}
		lines, failure := b.record(c.record.Author, data)
		if failure != "" {
			t.Error(failure)
		}
		for _, want := range c.want {
			if !slices.Contains(lines, want) {
				t.Errorf("%q is missing in %q", want, lines)
			}
		}
	}
}

// TestSignaturesAreShown: a record is shown with the result of its signature verification.
func TestSignaturesAreShown(t *testing.T) {
	const author = 0x0a000002
	p := newSigners(signedtest.New(0x0a000001, 1))
	b := &lsdbCache{cfg: &config.Config{Cluster: "shop"}, signers: p}
	head := medium.Record{Author: author, Version: medium.Version{Incarnation: 1, Counter: 1}}
	node, certificate := head, head
	node.Node, certificate.Certificate = &medium.Node{Name: "n2"}, signedtest.Certificate(author, signedtest.Key(2))
	plain, err := medium.Encode("shop", node)
	if err != nil {
		t.Fatal(err)
	}
	good := signedtest.Sign(plain, signedtest.Key(2))
	forged := slices.Clone(good)
	forged[len(forged)-1] ^= 1
	expect := func(what string, data []byte, want string) {
		t.Helper()
		for range 2 {
			if lines, failure := b.record(author, data); failure != "" || !slices.Contains(lines, want) {
				t.Errorf("%s: %q %s, want %q", what, lines, failure, want)
			}
		}
	}
	expect("before the certificate", good, "signature: not trusted: the certificate of its key has not been seen")
	p.learn(maps.All(map[routerid.ID]medium.Record{author: certificate}))
	expect("good", good, "signature: good, by the key of the author")
	expect("forged", forged, "signature: not trusted: the signature does not match the author and content")
	expect("unsigned", plain, "signature: not trusted: it has no signature")
}

// TestReadAgainWhileSomebodyLooks: queries trigger a full read, which reveals flushed self-originated LSAs, but at most
// once per readEvery.
func TestReadAgainWhileSomebodyLooks(t *testing.T) {
	b := newLSDBCache(&config.Config{}, nil, nil, nil)
	read := 0
	b.refresh = func() { read++ }
	for _, c := range []struct {
		at   time.Duration
		want int
	}{{time.Second, 1}, {2 * time.Second, 1}, {time.Second + readEvery, 2}, {2*time.Second + readEvery, 2}} {
		b.refreshIfDue(c.at)
		if read != c.want {
			t.Errorf("at %s it was read %d times, want %d", c.at, read, c.want)
		}
	}
	if _, err := b.query(t.Context(), api.LSDBQuery{}); err != nil || read != 3 {
		t.Errorf("%v; read %d times", err, read)
	}
}

// TestPolledDatabase: when the medium has to poll ospfd, the cache polls, too.
func TestPolledDatabase(t *testing.T) {
	read := 0
	host, _ := subsystemtest.New(t, &config.Config{})
	d := &Network{host: host, lsdb: newLSDBCache(&config.Config{}, nil, nil, nil)}
	d.lsdb.refresh, d.lan = func() { read++ }, lan.New(nil, lan.Linux{}, clock.SinceBoot)
	for _, c := range []struct {
		event medium.Event
		want  int
	}{
		{medium.Reachable{}, 0},
		{medium.Polled{Err: errors.New("it does not tell")}, 1},
		{medium.Reachable{}, 2},
		{medium.Polled{}, 2},
	} {
		d.handleMediumEvent(t.Context(), c.event)
		d.lsdb.poll()
		if read != c.want {
			t.Errorf("after %#v it was read %d times, want %d", c.event, read, c.want)
		}
	}
}

// TestTypeByName: a type matches its RFC name, the hyphenated form, and its number.
func TestTypeByName(t *testing.T) {
	v := api.LSA{Type: packet.TypeOpaqueAS.String(), TypeCode: 11}
	for name, want := range map[string]bool{"opaque-as": true, "opaque AS": true, "11": true, "": true, "opaque-area": false, "1": false} {
		if matches(&v, api.LSDBQuery{Type: name}) != want {
			t.Errorf("type %q: matches %v", name, !want)
		}
	}
}
