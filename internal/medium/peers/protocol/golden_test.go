package protocol

import (
	"bytes"
	"net/netip"
	"reflect"
	"testing"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/medium"
	"srr/internal/service"
	"srr/internal/transport/wiretest"
)

const goldenAuthor = routerid.ID(0xc0000201)

var (
	goldenAddress = netip.MustParseAddrPort("192.0.2.1:8446")
	goldenHellos  = map[string]Hello{
		"hello": {
			Address: goldenAddress, Heartbeat: time.Second, Highest: 1 << 60,
			Peers: map[string]netip.AddrPort{"n1": goldenAddress, "n2": netip.MustParseAddrPort("[2001:db8::2]:9000")},
		},
		"hello to a relay": {To: "n3"},
	}
	goldenRecord = medium.Record{
		Author: goldenAuthor, Nonce: 9, Version: medium.Version{Incarnation: 5, Counter: 6},
		Instance: &medium.Instance{Service: "web", State: service.Started},
	}
	goldenHears = []routerid.ID{0xc0000202, 0xc0000203}
	goldenKey   = bytes.Repeat([]byte{7}, 32)
)

// goldenUpdate has one record, one flush and the end.
func goldenUpdate(t *testing.T) []byte {
	record, err := medium.Encode("shop", goldenRecord)
	if err != nil {
		t.Fatal(err)
	}
	said := Snapshot{records: map[string]encoded{"web": {goldenRecord.Version, record}}, hears: goldenHears}
	return said.AppendUpdate(nil, &Snapshot{records: map[string]encoded{"db": {}}})
}

func TestReleasedMessages(t *testing.T) {
	released := wiretest.Released(t)
	encodes := func(name string, got []byte) {
		if !bytes.Equal(got, released[name]) {
			t.Errorf("%s is encoded as %x, released as %x", name, got, released[name])
		}
	}
	for name, want := range goldenHellos {
		encodes(name, want.Bytes())
		if got, err := ReadHello(bytes.NewReader(released[name])); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s is decoded as %+v (%v), want %+v", name, got, err, want)
		}
	}
	encodes("update", goldenUpdate(t))
	want := Update{Records: []medium.Record{goldenRecord}, Flushed: []string{"db"}, Hears: goldenHears}
	if got, err := ReadUpdate(bytes.NewReader(released["update"]), "shop", goldenAuthor); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("the update is decoded as %+v (%v), want %+v", got, err, want)
	}
	encodes("heartbeat", (&HeartbeatAuth{Key: goldenKey}).Next(goldenAuthor))
	if b := released["heartbeat"]; Sender(b) != goldenAuthor || !(&HeartbeatAuth{Key: goldenKey}).Fresh(b) {
		t.Error("the heartbeat is refused")
	}
}
