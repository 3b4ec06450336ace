// Package history has the rules of a shared cluster's history: a graph of signed revisions, which is linear unless
// servers have committed on both sides of a partition. See docs/internals/decisions/shared.md.
package history

import (
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"time"
)

// Format is the version of the revisions that this package writes and reads.
const Format = 1

// MaxRevision bounds an encoded revision, in bytes. It is enough to change 10,000 documents at once.
const MaxRevision = 2 << 20

// ID is the SHA-256 of a revision's body, or of a document's text.
type ID [sha256.Size]byte

// Hash returns the ID of a document. That of the empty text, which stands for a removed document, is zero.
func Hash(text string) ID {
	if text == "" {
		return ID{}
	}
	return sha256.Sum256([]byte(text))
}

func (id ID) String() string { return hex.EncodeToString(id[:]) }

// Short is the prefix that operators see.
func (id ID) Short() string { return id.String()[:12] }

// MarshalText implements encoding.TextMarshaler.
func (id ID) MarshalText() ([]byte, error) { return []byte(id.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (id *ID) UnmarshalText(text []byte) error {
	if len(text) != 2*len(id) {
		return fmt.Errorf("an ID has %d hexadecimal digits, not %d", 2*len(id), len(text))
	}
	_, err := hex.Decode(id[:], text)
	return err
}

// Revision is one change of the shared state.
type Revision struct {
	Format  int    `json:"format"`
	Cluster string `json:"cluster"`
	// Parents is empty for the root. The first is the base of the changes. Others are branches that this revision ends.
	Parents []ID   `json:"parents,omitempty"`
	Number  uint64 `json:"number"` // one more than the highest of the parents
	Author  string `json:"author"` // the server that has signed it
	// User, Time and Summary are for operators. Time orders nothing.
	User    string    `json:"user,omitempty"`
	Time    time.Time `json:"time"`
	Summary string    `json:"summary"`
	// Alone: no other server was reachable for the commit.
	Alone bool `json:"alone,omitempty"`
	// Current are the servers that had the base in force, and Down those that the operator declared to be off. Older
	// versions record neither.
	Current []string `json:"current,omitempty"`
	Down    []string `json:"down,omitempty"`
	// Documents are those that differ from the base, by name. A zero ID removes one.
	Documents map[string]ID `json:"documents,omitempty"`
	Trust     *Trust        `json:"trust,omitempty"` // nil: as in the base
	// Revoked are members whose keys are invalid from now on, in every branch.
	Revoked []Member `json:"revoked,omitempty"`
}

// Signed is a revision as it is stored and sent. The signature covers the encoded form, so nobody encodes it again.
type Signed struct {
	Body      []byte `json:"body"`
	Signature []byte `json:"signature"`
}

// signaturePrefix separates revisions from the records that the same key signs.
const signaturePrefix = "SRR revision\x00"

// ID identifies the revision.
func (s Signed) ID() ID { return sha256.Sum256(s.Body) }

// Message is what the signature covers.
func (s Signed) Message() []byte {
	id := s.ID()
	return append([]byte(signaturePrefix), id[:]...)
}

// Sign encodes a revision and signs it: the root with the key of the CA, any other with its author's record key.
func Sign(r Revision, sign func(message []byte) ([]byte, error)) (s Signed, err error) {
	r.Format = Format
	s.Body, err = json.Marshal(r)
	if err != nil {
		return s, fmt.Errorf("encode the revision: %w", err)
	}
	s.Signature, err = sign(s.Message())
	if err != nil {
		return s, fmt.Errorf("sign the revision: %w", err)
	}
	return s, nil
}

func (s Signed) verifiedBy(key []byte) bool {
	return len(key) == ed25519.PublicKeySize && ed25519.Verify(key, s.Message(), s.Signature)
}

// ErrLaterFormat means that a later version of SRR has written a revision.
var ErrLaterFormat = errors.New("it has the format of a later version of SRR: upgrade this node")

func (s Signed) decode() (r Revision, err error) {
	if len(s.Body) > MaxRevision {
		return r, fmt.Errorf("it has %d bytes, and the limit is %d", len(s.Body), MaxRevision)
	}
	err = json.Unmarshal(s.Body, &r)
	switch {
	case r.Format > Format:
		return r, ErrLaterFormat
	case err != nil:
		return r, fmt.Errorf("it is malformed: %w", err)
	case r.Trust != nil:
		return r, r.Trust.Check()
	}
	return r, nil
}
