package lease

import (
	"bytes"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
)

func sampleEntry(service string) Entry {
	return Entry{service, Ballot{7, "n2"}, Record{Ballot{6, "n1"}, 3, 2, "n1", 10 * time.Second, "n1,n2"}}
}

func sampleQuestion() Request {
	return Request{
		Kind: Begin, Claim: 1 << 63, Round: 5, StorageID: StorageID{1, 2}, Saves: 9, Set: 4, Ballot: Ballot{8, "pi"},
		Entries: []Entry{sampleEntry("db"), sampleEntry("web")}, Next: Set{Version: 2, Members: trio.Members, Former: trio.Members[:2]}, Wait: time.Minute,
	}
}

func sampleAnswer() Response {
	return Response{
		Claim: 3, Round: 5, Verdict: Moved, StorageID: StorageID{3}, Saves: 9, Ballot: Ballot{8, "pi"}, Wait: time.Second,
		Entries: []Entry{sampleEntry("db")}, Set: Set{Version: 1 << 40, Members: trio.Members[:1], Lost: trio.Members[1:], Longest: time.Minute},
	}
}

func sampleHead() Head {
	return Head{StorageID{5}, 6, trio, Ballot{1, "n1"}, Ballot{1, "n1"}, Set{Version: 2, Members: trio.Members, Former: trio.Members}, true, false, time.Minute}
}

// TestCodec: every message survives a round trip, and truncated or overlong ones are rejected.
func TestCodec(t *testing.T) {
	q, a, e, h := sampleQuestion(), sampleAnswer(), sampleEntry("web"), sampleHead()
	try(t, q, q.Encode(nil), DecodeRequest)
	try(t, a, a.Encode(nil), DecodeResponse)
	try(t, e, e.Encode(nil), DecodeEntry)
	try(t, h, h.Encode(nil), DecodeHead)
	try(t, Request{}, (&Request{}).Encode(nil), DecodeRequest)
	try(t, Response{}, (&Response{}).Encode(nil), DecodeResponse)
}

func try[T any](t *testing.T, want T, b []byte, decode func([]byte) (T, error)) {
	t.Helper()
	got, err := decode(b)
	if d := cmp.Diff(want, got, cmpopts.EquateComparable(netip.AddrPort{})); err != nil || d != "" {
		t.Errorf("%T: %v\n%s", want, err, d)
	}
	for n := range b {
		if _, err := decode(b[:n]); err == nil {
			t.Errorf("%T: %d of %d bytes are taken", want, n, len(b))
		}
	}
	if _, err := decode(append(bytes.Clone(b), 0)); err == nil {
		t.Errorf("%T: a byte more is taken", want)
	}
}

// TestHostileMessages covers limits, names and duplicates.
func TestHostileMessages(t *testing.T) {
	for want, spoil := range map[string]func(q *Request){
		`service: "a b" is not a valid name`:                            func(q *Request) { q.Entries[0].Service = "a b" },
		`service: "web\n" is not a valid name`:                          func(q *Request) { q.Entries[0].Service = "web\n" },
		`service: no name`:                                              func(q *Request) { q.Entries[0].Service = "" },
		`service: 65 is more than 64`:                                   func(q *Request) { q.Entries[0].Service = strings.Repeat("a", 65) },
		`data: 1025 is more than 1024`:                                  func(q *Request) { q.Entries[0].Record.Data = strings.Repeat("a", 1025) },
		`entries: "db" comes after "db"`:                                func(q *Request) { q.Entries[1].Service = "db" },
		`length: 300000000001 is more than 300000000000`:                func(q *Request) { q.Entries[0].Record.Length = MaxLength + 1 },
		`ballot: 18446744073709551615 is more than 4611686018427387903`: func(q *Request) { q.Ballot.Counter = 1<<64 - 1 },
		`voters: 8 is more than 7`:                                      func(q *Request) { q.Next.Members = make([]Member, 8) },
		`voters: a voter without a name or address`:                     func(q *Request) { q.Next.Members = make([]Member, 3) },
		`voters: n1 is listed twice`:                                    func(q *Request) { q.Next.Members = []Member{member("n1"), member("n1")} },
	} {
		q := sampleQuestion()
		spoil(&q)
		if _, err := DecodeRequest(q.Encode(nil)); err == nil || err.Error() != want {
			t.Errorf("%v, want %s", err, want)
		}
	}
	many := append((&Request{}).Encode(nil)[:24], 0x80, 0x40) // 8,192 entries, and then nothing
	if _, err := DecodeRequest(many); err == nil || !strings.Contains(err.Error(), "in 0 bytes") {
		t.Errorf("a list longer than its message: %v", err)
	}
	if _, err := DecodeResponse([]byte{3, 0}); err == nil || err.Error() != "format 3: needs another version of srrd" {
		t.Errorf("%v", err)
	}
}

// FuzzVoter: for any request, the voter's response can be sent and its saved state can be read back.
func FuzzVoter(f *testing.F) {
	q := sampleQuestion()
	f.Add(q.Encode(nil), "n1")
	for _, q := range []Request{prepare(2, "n1", "web"), write(2, "n1", "n1", "web", "x"), {Kind: Seal, Next: Set{Version: 2, Members: trio.Members, Former: trio.Members}}} {
		q.StorageID, q.Set = StorageID{1}, 1
		f.Add(q.Encode(nil), "n1")
	}
	f.Fuzz(func(t *testing.T, b []byte, from string) {
		q, err := DecodeRequest(b)
		if err != nil {
			return
		}
		if d := cmp.Diff(b, q.Encode(nil)); d != "" && len(b) == len(q.Encode(nil)) {
			t.Errorf("encoded otherwise: %s", d)
		}
		v := newVoter1()
		for i := range 3 {
			a, s := v.Handle(time.Duration(i)*time.Second, from, &q)
			if _, err := DecodeResponse(a.Encode(nil)); err != nil {
				t.Fatalf("answer %+v: %v", a, err)
			}
			if s.Head == nil {
				continue
			}
			if _, err := DecodeHead(s.Head.Encode(nil)); err != nil {
				t.Fatalf("head %+v: %v", s.Head, err)
			}
			for _, e := range s.Entries {
				if _, err := DecodeEntry(e.Encode(nil)); err != nil {
					t.Fatalf("entry %+v: %v", e, err)
				}
			}
		}
	})
}
