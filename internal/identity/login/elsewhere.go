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

// A session is good on every node, so that its user has a console when the one where they logged
// in has died. All nodes are told of it while that one lives. What its browser shows there, the
// key, is made of its secret, and does not give it away: a node that was taken over cannot be an
// administrator by it where the session began. Nor is it told of keys, but how to know them.
//
// A browser shows a cookie to the host that has set it. So a page that leads to another node has a
// ticket in the link, which is the key, sealed for that node. It is good once: addresses of pages
// are kept and passed on.

const (
	keyPrefix = "e-" // which no secret has
	maxSpent  = 64   // tickets of one session; a browser needs one
	maxEnded  = 4096 // that others tell of; a hostile node could tell of any number
	maxTicket = 512
	skew      = time.Minute // by which the clock of another node may be ahead
)

// letters can stand in a URL and in a cookie.
var letters = base32.StdEncoding.WithPadding(base32.NoPadding)

// SessionKey is the key of a session, of its secret or of the key itself.
func SessionKey(secret string) string {
	if strings.HasPrefix(secret, keyPrefix) {
		return secret
	}
	sum := sha256.Sum256([]byte("SRR session elsewhere\x00" + secret))
	return keyPrefix + letters.EncodeToString(sum[:])
}

// sealFor is what tickets for a node are sealed with. That node is told.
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

// Ticket lets the browser that has a session, or its key, go on with it at another node.
func Ticket(secret, name, node string) string {
	key := SessionKey(secret)
	c, err := sealer(sealFor(key, node))
	if err != nil {
		panic(err) // the size is right
	}
	return letters.EncodeToString(c.Seal(nil, nil, []byte(key), []byte(name))) + "." + name
}

// TicketOf is whose session a ticket claims to be for; "": it is none. Enter says whether it is so.
func TicketOf(text string) (name string) {
	_, name, _ = strings.Cut(text, ".")
	if len(text) > maxTicket || identity.CheckUser(name, identity.Viewer) != nil {
		return ""
	}
	return name
}

// Enter takes a ticket at this node, which is spent then, and returns the key. The error is one of
// those of Redeem.
func (d *SessionStore) Enter(now time.Time, origin netip.Prefix, node, ticket string) (key string, s Pass, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.sweep(now)
	if !d.tries.may(now, origin) {
		return "", Pass{}, ErrTooOften
	}
	key, s = d.open(node, ticket)
	switch {
	case key == "" || slices.Contains(s.spent, digestOf(ticket)) || !s.stands():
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
	sealed, err := letters.DecodeString(text)
	if err != nil || len(ticket) > maxTicket || letters.EncodeToString(sealed) != text { // another spelling would be good once more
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

// Ended is a session that was ended before its time.
type Ended struct {
	ID    []byte    `json:"id"`
	Until time.Time `json:"until"` // when it would have ended
}

// end ends a session here, and has the others do so.
func (d *SessionStore) end(id digest, until time.Time) {
	delete(d.sessions, id)
	if _, known := d.ended[id]; !known {
		d.ended[id] = until
		d.changes++
	}
}

// Changes grows with each change of Told.
func (d *SessionStore) Changes() uint64 {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.changes
}

// SharedSession is a session as another node is told of it.
type SharedSession struct {
	ID      []byte    `json:"id"`
	Seal    []byte    `json:"seal"` // of tickets for the node that is told
	Name    string    `json:"name"`
	Role    string    `json:"role"`
	By      string    `json:"by"`
	Maker   string    `json:"maker,omitempty"`
	From    string    `json:"from"`
	Since   time.Time `json:"since"`
	Expires time.Time `json:"expires"`
}

// Export is what another node has to know: the sessions that began here, and those of any node that
// were ended.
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

// ImportEnded ends sessions that another node has ended. Any may end any.
func (d *SessionStore) ImportEnded(now time.Time, ended []Ended) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.sweep(now)
	for _, e := range ended {
		if len(e.ID) != len(digest{}) || e.Until.After(now.Add(MaxLasts+skew)) {
			continue
		}
		if delete(d.sessions, digest(e.ID)); len(d.ended) < maxEnded {
			d.end(digest(e.ID), e.Until)
		}
	}
}

// Import takes a session that began at another node, which counts as an operator's at most. Stands
// is as in Grant.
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
	case d.of(node) >= MaxSessions:
		return fmt.Errorf("import a session: %w", ErrFull)
	}
	d.sessions[id] = Pass{
		Grant: Grant{Name: t.Name, Role: min(role, identity.Operator), By: t.By[:min(len(t.By), maxBy)], Maker: t.Maker, StillValid: stands},
		ID:    hex.EncodeToString(id[:4]), Node: node, From: t.From, Since: t.Since, Expires: t.Expires, seal: t.Seal,
	}
	return nil
}
