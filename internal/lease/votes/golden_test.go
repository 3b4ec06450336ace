package votes

import (
	"bufio"
	"bytes"
	"net/netip"
	"reflect"
	"testing"
	"time"

	"srr/internal/lease"
	"srr/internal/transport/wiretest"
)

// goldenMessages has a request of each kind and a response with each verdict. Together they set every field.
func goldenMessages() (map[string]lease.Request, map[string]lease.Response) {
	state, ballot := lease.StorageID{1, 2, 3, 15: 16}, lease.Ballot{Counter: 300, Node: "n1"}
	n1 := lease.Member{Node: "n1", Address: netip.MustParseAddrPort("192.0.2.1:8444"), StorageID: state}
	pi := lease.Member{Node: "pi", Address: netip.MustParseAddrPort("[2001:db8::3]:9000"), StorageID: lease.StorageID{9}}
	set := lease.Set{Version: 4, Members: []lease.Member{n1, pi}, Former: []lease.Member{n1}, Lost: []lease.Member{pi}, Longest: time.Minute}
	names := []lease.Entry{{Service: "db"}, {Service: "disk", Record: lease.Record{Epoch: 6}}}
	entries := []lease.Entry{{Service: "disk", Promised: lease.Ballot{Counter: 301, Node: "n2"}, Record: lease.Record{
		Ballot: ballot, Revision: 5, Epoch: 7, Holder: "n1", Length: 10 * time.Second, Data: `{"mirror":"m"}`,
	}}}
	requests := map[string]lease.Request{
		"read":    {Kind: lease.Read, Entries: names},
		"prepare": {Kind: lease.Prepare, Ballot: ballot, Entries: names},
		"write":   {Kind: lease.Write, Entries: entries},
		"propose": {Kind: lease.Propose, Ballot: ballot},
		"choose":  {Kind: lease.Choose, Ballot: ballot, Next: set},
		"seal":    {Kind: lease.Seal, Next: set},
		"begin":   {Kind: lease.Begin, Ballot: ballot, Entries: entries, Next: set, Wait: 3 * time.Second},
		"exclude": {Kind: lease.Exclude, Next: set},
	}
	for name, q := range requests {
		q.Claim, q.Round, q.StorageID, q.Saves, q.Set = 1<<63, 2, state, 1000, 3
		requests[name] = q
	}
	responses := map[string]lease.Response{
		"yes":      {Verdict: lease.Yes, Ballot: ballot, Entries: entries},
		"wait":     {Verdict: lease.Wait, Wait: 3 * time.Second, Entries: entries},
		"outbid":   {Verdict: lease.Preempted, Ballot: ballot},
		"moved":    {Verdict: lease.Moved, Set: set},
		"stranger": {Verdict: lease.WrongStorage, Set: set},
		"refused":  {Verdict: lease.Refused},
	}
	for name, a := range responses {
		a.Claim, a.Round, a.StorageID, a.Saves = 1<<63, 2, state, 1001
		responses[name] = a
	}
	return requests, responses
}

func framed(encode func([]byte) []byte) []byte {
	var b bytes.Buffer
	w := bufio.NewWriter(&b)
	_ = write(w, encode) // writing to a buffer cannot fail
	_ = w.Flush()
	return b.Bytes()
}

// TestReleasedMessages: the decoder refuses trailing bytes, so the encoding has to stay exactly as released.
func TestReleasedMessages(t *testing.T) {
	released := wiretest.Released(t)
	if got := string(released["alpn"]); got != Protocol {
		t.Errorf("ALPN %s, released as %s", Protocol, got)
	}
	requests, responses := goldenMessages()
	for name, q := range requests {
		checkReleased(t, name, released[name], q, q.Encode, lease.DecodeRequest)
	}
	for name, a := range responses {
		checkReleased(t, name, released[name], a, a.Encode, lease.DecodeResponse)
	}
}

func checkReleased[T any](t *testing.T, name string, released []byte, want T, encode func([]byte) []byte, decode func([]byte) (T, error)) {
	t.Helper()
	if got := framed(encode); !bytes.Equal(got, released) {
		t.Errorf("%s is encoded as %x, released as %x", name, got, released)
	}
	b, err := read(bufio.NewReader(bytes.NewReader(released)))
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	if got, err := decode(b); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%s is decoded as %+v (%v), want %+v", name, got, err, want)
	}
}
