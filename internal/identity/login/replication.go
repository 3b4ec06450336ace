package login

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base32"
	"encoding/hex"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"srr/internal/identity"
)

// A session is replicated to all nodes, so that its user still has a console after the node of the login has failed. On
// other nodes the browser presents the session key, a one-way hash of the secret, so a compromised node cannot act as
// administrator where the session began. Only digests of keys are replicated.
//
// A browser sends a cookie only to the host that set it. So a link to another node carries a ticket: the session key,
// encrypted for that node. A ticket is single-use, because URLs are stored and shared.

const (
	keyPrefix = "e-" // no secret has this prefix
	maxSpent  = 64   // tickets of one session; a browser needs one
	maxEnded  = 4096 // tombstones from other nodes; a hostile node could send any number
	maxTicket = 512
	skew      = time.Minute // how far another node's clock may be ahead
)

// urlEncoding is safe in URLs and cookies.
var urlEncoding = base32.StdEncoding.WithPadding(base32.NoPadding)

// SessionKey derives a session's key from its secret. A key is returned unchanged.
func SessionKey(secret string) string {
	if strings.HasPrefix(secret, keyPrefix) {
		return secret
	}
	sum := sha256.Sum256([]byte("SRR session elsewhere\x00" + secret))
	return keyPrefix + urlEncoding.EncodeToString(sum[:])
}

// sealFor derives the encryption key of tickets for a node. It is replicated to that node.
func sealFor(key, node string) []byte {
	m := hmac.New(sha256.New, []byte(key))
	m.Write([]byte(node))
	return m.Sum(nil)
}

func sealer(seal []byte) (cipher.AEAD, error) {
	block, err := aes.NewCipher(seal)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}

// Ticket lets a browser continue a session at another node. Secret may also be the session key.
func Ticket(secret, name, node string) string {
	key := SessionKey(secret)
	c, err := sealer(sealFor(key, node))
	if err != nil {
		panic(err) // the key size is valid
	}
	return urlEncoding.EncodeToString(c.Seal(nil, nil, []byte(key), []byte(name))) + "." + name
}

// TicketOf returns the unverified user name in a ticket; "": it is malformed. Enter verifies it.
func TicketOf(text string) (name string) {
	_, name, _ = strings.Cut(text, ".")
	if len(text) > maxTicket || identity.CheckUser(name, identity.Viewer) != nil {
		return ""
	}
	return name
}

// Enter consumes a ticket for this node and returns the session key. The errors are those of Redeem.
func (d *SessionStore) Enter(now time.Time, origin netip.Prefix, node, ticket string) (key string, s Pass, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.sweep(now)
	if !d.tries.allow(now, origin) {
		return "", Pass{}, ErrTooOften
	}
	key, s = d.open(node, ticket)
	switch {
	case key == "" || slices.Contains(s.spent, digestOf(ticket)) || !s.isValid():
		d.tries.failed(origin)
		return "", Pass{}, ErrNoToken
	case len(s.spent) >= maxSpent:
		return "", Pass{}, fmt.Errorf("resume a session: %w", ErrFull)
	}
	s.spent = append(s.spent, digestOf(ticket))
	d.sessions[digestOf(key)] = s
	return key, s, nil
}

// open finds the session of a ticket; "": there is none.
func (d *SessionStore) open(node, ticket string) (key string, s Pass) {
	text, name, _ := strings.Cut(ticket, ".")
	sealed, err := urlEncoding.DecodeString(text)
	if err != nil || len(ticket) > maxTicket || urlEncoding.EncodeToString(sealed) != text { // a non-canonical encoding would allow a replay
		return "", Pass{}
	}
	for id, s := range d.sessions {
		seal := s.seal
		if s.Node == "" {
			seal = sealFor(s.key, node)
		}
		if s.Name != name {
			continue
		}
		c, err := sealer(seal)
		if err != nil {
			continue
		}
		if key, err := c.Open(nil, nil, sealed, []byte(name)); err == nil && digestOf(string(key)) == id {
			return string(key), s
		}
	}
	return "", Pass{}
}

// Ended is the tombstone of a session that was ended before its expiry.
type Ended struct {
	ID    []byte    `json:"id"`
	Until time.Time `json:"until"` // the session's expiry
}

// end deletes a session and records a tombstone for the other nodes.
func (d *SessionStore) end(id digest, until time.Time) {
	delete(d.sessions, id)
	if _, known := d.ended[id]; !known {
		d.ended[id] = until
		d.changes++
	}
}

// Changes increases with each change of the result of Export.
func (d *SessionStore) Changes() uint64 {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.changes
}

// SharedSession is a session as it is replicated to another node.
type SharedSession struct {
	ID      []byte    `json:"id"`
	Seal    []byte    `json:"seal"` // the encryption key of tickets for the receiving node
	Name    string    `json:"name"`
	Role    string    `json:"role"`
	By      string    `json:"by"`
	Maker   string    `json:"maker,omitempty"`
	From    string    `json:"from"`
	Since   time.Time `json:"since"`
	Expires time.Time `json:"expires"`
}

// Export returns the state to replicate to a node: the sessions that began here, and all tombstones.
func (d *SessionStore) Export(now time.Time, node string) (sessions []SharedSession, ended []Ended) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.sweep(now)
	for id, s := range d.sessions {
		if s.Node == "" {
			sessions = append(sessions, SharedSession{id[:], sealFor(s.key, node), s.Name, s.Role.String(), s.By, s.Maker, s.From, s.Since, s.Expires})
		}
	}
	for id, until := range d.ended {
		ended = append(ended, Ended{id[:], until})
	}
	return sessions, ended
}

// ImportEnded applies another node's tombstones. Any node may end any session.
func (d *SessionStore) ImportEnded(now time.Time, ended []Ended) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.sweep(now)
	for _, e := range ended {
		if len(e.ID) != len(digest{}) || e.Until.After(now.Add(MaxLasts+skew)) {
			continue
		}
		delete(d.sessions, digest(e.ID))
		if len(d.ended) < maxEnded {
			d.end(digest(e.ID), e.Until)
		}
	}
}

// Import adds a session that began on another node, with at most the operator role. The callback becomes
// Grant.StillValid.
func (d *SessionStore) Import(now time.Time, node string, t *SharedSession, stands func() bool) error {
	role, err := identity.ParseRole(t.Role)
	if err == nil {
		err = identity.CheckUser(t.Name, role)
	}
	if err != nil {
		return err
	}
	if len(t.ID) != len(digest{}) || len(t.Seal) != sha256.Size || t.Expires.After(now.Add(MaxLasts+skew)) {
		return fmt.Errorf("the session of %s is out of bounds", t.Name)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.sweep(now)
	id := digest(t.ID)
	_, known := d.sessions[id]
	_, over := d.ended[id]
	switch {
	case known || over:
		return nil
	case d.countSessions(node) >= MaxSessions:
		return fmt.Errorf("import a session: %w", ErrFull)
	}
	d.sessions[id] = Pass{
		Grant: Grant{Name: t.Name, Role: min(role, identity.Operator), By: t.By[:min(len(t.By), maxBy)], Maker: t.Maker, StillValid: stands},
		ID:    hex.EncodeToString(id[:4]), Node: node, From: t.From, Since: t.Since, Expires: t.Expires, seal: t.Seal,
	}
	return nil
}
