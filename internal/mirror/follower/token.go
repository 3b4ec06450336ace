package follower

import (
	"crypto/ed25519"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"

	"srr/internal/base/tokentext"
	"srr/internal/mirror/server"
)

// TokenPrefix is how every token begins.
const TokenPrefix = "srr-follow-1."

// Token admits a follower once. The source stores only the fingerprint of its key.
type Token struct {
	Seed   []byte         `json:"seed"` // of an Ed25519 key
	Source *server.Source `json:"source"`
	// IsForRestore only lets srrctl explain a mix-up. The source decides what a key admits.
	IsForRestore bool `json:"restore,omitempty"`
}

// NewToken draws a token.
func NewToken(source *server.Source) *Token { return &Token{Seed: newSeed(), Source: source} }

func newSeed() []byte {
	seed := make([]byte, ed25519.SeedSize)
	_, _ = rand.Read(seed) // it never fails
	return seed
}

// Fingerprint returns the token's key as the voters' record names it.
func (t *Token) Fingerprint() string {
	return server.Fingerprint(ed25519.NewKeyFromSeed(t.Seed).Public().(ed25519.PublicKey))
}

// String encodes the token without white space.
func (t *Token) String() string {
	b, _ := json.Marshal(t) // strings and addresses always encode
	return tokentext.Encode(TokenPrefix, b)
}

// ParseToken is the inverse of Token.String.
func ParseToken(s string) (*Token, error) {
	b, err := tokentext.Decode(TokenPrefix, s)
	if errors.Is(err, tokentext.ErrPrefix) {
		return nil, fmt.Errorf("this is not the token of a follower, which begins with %q: srrctl mirror follower SERVICE on the source prints one", TokenPrefix)
	}
	var t Token
	isIntact := err == nil && json.Unmarshal(b, &t) == nil
	if !isIntact || len(t.Seed) != ed25519.SeedSize || !t.Source.IsComplete() {
		return nil, tokentext.ErrDamaged
	}
	return &t, nil
}
