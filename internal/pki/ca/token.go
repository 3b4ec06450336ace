package ca

import (
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"time"

	"srr/internal/base/atomicfile"
)

// dirTokens holds one file per unused token.
const dirTokens = "tokens"

// maxTokens bounds the unused tokens.
const maxTokens = 100

// Token lets one node enrol, once. Possession of the secret authenticates the node.
type Token struct {
	ID      TokenID   `json:"id"`
	Secret  []byte    `json:"secret"` // 32 bytes; the key of an HMAC, never sent
	Node    Node      `json:"node"`   // the subject of the certificates; the enrolling node cannot influence it
	Expires time.Time `json:"expires"`
}

// TokenID names a token; it is no secret.
type TokenID [8]byte

func (id TokenID) String() string { return hex.EncodeToString(id[:]) }

// MarshalText writes hexadecimal digits.
func (id TokenID) MarshalText() ([]byte, error) { return []byte(id.String()), nil }

// UnmarshalText reads exactly 16 hexadecimal digits.
func (id *TokenID) UnmarshalText(b []byte) error {
	if len(b) != 2*len(id) {
		return errors.New("want 16 hexadecimal digits")
	}
	_, err := hex.Decode(id[:], b)
	return err
}

func (id TokenID) file() string { return dirTokens + "/" + id.String() + ".json" }

// NewToken makes a token for a node, and invalidates its older ones.
func (c *CA) NewToken(n Node, valid time.Duration, now time.Time) (Token, error) {
	t := Token{Secret: make([]byte, 32), Node: n, Expires: now.Add(valid).UTC().Truncate(time.Second)}
	if _, err := c.template(holderOf(n), valid, now); err != nil {
		return Token{}, err // fail now rather than at enrolment
	}
	_, err := rand.Read(t.ID[:])
	if _, err2 := rand.Read(t.Secret); err != nil || err2 != nil {
		return Token{}, errors.Join(err, err2)
	}
	if err := c.dir.Mkdir(dirTokens, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return Token{}, fmt.Errorf("make a token: %w", err)
	}
	if _, err := c.removeTokens(func(old Token) bool { return old.Node.Name == n.Name }); err != nil {
		return Token{}, fmt.Errorf("make a token: %w", err)
	}
	if err := c.pruneTokens(now); err != nil {
		return Token{}, fmt.Errorf("make a token: %w", err)
	}
	text, err := json.Marshal(t)
	if err != nil {
		return Token{}, err
	}
	tokens, err := c.dir.OpenRoot(dirTokens)
	if err != nil {
		return Token{}, fmt.Errorf("make a token: %w", err)
	}
	defer tokens.Close()
	if err := atomicfile.WriteFile(tokens, t.ID.String()+".json", text, 0o600); err != nil {
		return Token{}, fmt.Errorf("make a token: %w", err)
	}
	return t, nil
}

// Expects reports whether the CA in a directory has a usable token. It does not wait for the CA's lock.
func Expects(dir string, now time.Time) bool {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return false
	}
	defer root.Close()
	entries, _ := fs.ReadDir(root.FS(), dirTokens) // without them there is none
	return slices.ContainsFunc(entries, func(e fs.DirEntry) bool {
		t, err := (&CA{dir: root}).readToken(dirTokens + "/" + e.Name())
		return err == nil && now.Before(t.Expires)
	})
}

// pruneTokens removes expired tokens, and fails if maxTokens remain.
func (c *CA) pruneTokens(now time.Time) error {
	entries, err := fs.ReadDir(c.dir.FS(), dirTokens)
	if err != nil {
		return err
	}
	left := 0
	for _, e := range entries {
		t, err := c.readToken(dirTokens + "/" + e.Name())
		if err == nil && now.Before(t.Expires) {
			left++
			continue
		}
		if err := c.dir.Remove(dirTokens + "/" + e.Name()); err != nil {
			return err
		}
	}
	if left >= maxTokens {
		return fmt.Errorf("%d tokens are already pending", left)
	}
	return nil
}

// removeTokens durably removes the tokens that match, and counts them.
func (c *CA) removeTokens(matches func(Token) bool) (removed int, _ error) {
	tokens, err := c.dir.OpenRoot(dirTokens)
	if errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	}
	if err != nil {
		return 0, err
	}
	defer tokens.Close()
	entries, err := fs.ReadDir(tokens.FS(), ".")
	if err != nil {
		return 0, err
	}
	for _, e := range entries {
		if t, err := c.readToken(dirTokens + "/" + e.Name()); err != nil || !matches(t) {
			continue
		}
		if err := tokens.Remove(e.Name()); err != nil {
			return removed, err
		}
		removed++
	}
	if removed == 0 {
		return 0, nil
	}
	return removed, atomicfile.Sync(tokens)
}

func (c *CA) readToken(name string) (Token, error) {
	text, err := c.dir.ReadFile(name)
	if err != nil {
		return Token{}, err
	}
	var t Token
	err = json.Unmarshal(text, &t)
	return t, err
}

// ErrToken does not disclose whether the token was used, has expired or never existed.
var ErrToken = errors.New("this token was used, has expired, or never existed: " +
	"for a new one, run srrctl node replace NAME on a server of a shared cluster; otherwise repeat srrd init or srrctl token on the CA host")

// Token returns an unused, unexpired token.
func (c *CA) Token(id TokenID, now time.Time) (Token, error) {
	t, err := c.readToken(id.file())
	if errors.Is(err, fs.ErrNotExist) || err == nil && !now.Before(t.Expires) {
		return Token{}, ErrToken
	}
	return t, err
}

// Spend invalidates a token, and all others of its node, before anything is issued for it.
func (c *CA) Spend(t Token) error {
	if _, err := c.dir.Lstat(t.ID.file()); err != nil {
		return ErrToken
	}
	_, err := c.removeTokens(func(other Token) bool { return other.Node.Name == t.Node.Name })
	return err
}
