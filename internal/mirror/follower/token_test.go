package follower

import (
	"net/netip"
	"reflect"
	"testing"

	"srr/internal/base/tokentext"
	"srr/internal/mirror/server"
)

func exampleToken() *Token {
	node := server.SourceNode{Name: "n1", Addresses: []netip.AddrPort{netip.MustParseAddrPort("192.0.2.1:8445")}}
	return NewToken(&server.Source{Cluster: "shop", Authorities: []string{"00"}, Nodes: []server.SourceNode{node}})
}

func TestToken(t *testing.T) {
	want := exampleToken()
	text := want.String()
	if got, err := ParseToken(" " + text + "\n"); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("the token comes back as %+v, %v, want %+v", got, err, want)
	}
	for length := range len(text) {
		if _, err := ParseToken(text[:length]); err == nil {
			t.Errorf("the first %d of %d characters are accepted, want an error", length, len(text))
		}
	}
}

// FuzzToken: whatever has a valid checksum is refused, or has a key and a node to dial.
func FuzzToken(f *testing.F) {
	const seed = `{"seed":"AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA="`
	f.Add([]byte(seed + `,"source":{"cas":["00"],"nodes":[{"name":"n1","at":["192.0.2.1:8445"]}]}}`))
	f.Add([]byte(seed + `,"source":{"cas":["00"],"nodes":[{"name":"n1"}]}}`))
	f.Add([]byte(seed + `,"source":{}}`))
	f.Add([]byte(seed + `}`))
	f.Fuzz(func(t *testing.T, body []byte) {
		token, err := ParseToken(tokentext.Encode(TokenPrefix, body))
		if err != nil {
			return
		}
		if token.Fingerprint() == "" {
			t.Error("the token has no fingerprint")
		}
		if nodes := token.Source.Nodes; len(nodes) == 0 || len(nodes[0].Addresses) == 0 {
			t.Errorf("a token with the nodes %+v is accepted, want at least one with an address", nodes)
		}
	})
}
