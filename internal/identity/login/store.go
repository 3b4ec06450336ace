// Package login authenticates users who cannot use a certificate: a one-time token is exchanged for a session with a
// limited lifetime. Sessions are replicated to the other nodes, where they grant at most the operator role
// (replication.go).
//
// All state is in memory, so a restart of srrd discards it on that node.
package login

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"srr/internal/identity"
)

// Limits of a SessionStore.
const (
	MaxTokens   = 64
	MaxSessions = 256
	MaxValid    = 24 * time.Hour // of a token until it is used
	MaxLasts    = 24 * time.Hour // of a session
	maxBy       = 64             // bytes of Grant.By
)

// Sentinels of Redeem and User.
var (
	ErrNoToken   = errors.New("there is no such token: it was used, has expired, or never existed")
	ErrTooOften  = errors.New("too many invalid tokens from this address: wait a minute")
	ErrFull      = errors.New("too many tokens or sessions: wait, or run srrctl login end NAME")
	ErrNoSession = errors.New("there is no such session: it has ended")
)

// Grant is the access that a token gives to its bearer.
type Grant struct {
	Name  string // of the user, as a user certificate would have it
	Role  identity.Role
	By    string        // the issuer, for the audit trail
	Valid time.Duration // how long the token may be used, up to MaxValid
	Lasts time.Duration // how long the session lasts from then on, up to MaxLasts
	Maker string        // the issuer's certificates, for other nodes to verify; "": root on this host
	// StillValid reports whether the issuer is still authorized. Revoking the issuer's certificate ends the tokens and
	// sessions derived from it. nil: the issuer was root on this host.
	StillValid func() bool
}

// Pass is an unused token or a session.
type Pass struct {
	Grant
	ID      string // of a session, for display; "": a token
	Node    string // where the session began; "": here
	From    string // the client's address
	Since   time.Time
	Expires time.Time

	secret digest   // of a session that began here
	key    string   // likewise
	seal   []byte   // of a replicated session: the encryption key of tickets for this node
	spent  []digest // its tickets that were used here
}

// digest is the hash of a secret. The store keeps no plaintext that grants more than the operator role.
type digest [sha256.Size]byte

// SessionStore issues tokens and exchanges them for sessions. The zero value is empty. It is safe for concurrent use.
// The parameter now is wall-clock time, and need not be exact.
type SessionStore struct {
	mu       sync.Mutex
	tokens   map[digest]Pass
	sessions map[digest]Pass      // by the digests of their keys, of all nodes
	ended    map[digest]time.Time // tombstones of ended sessions, kept until their expiry
	changes  uint64               // counts changes of the replicated state
	tries    attemptLimiter
}

// Issue creates a token of 128 random bits, in a form that can be typed. The error is ErrFull, or names the invalid
// part of the grant.
func (d *SessionStore) Issue(now time.Time, g Grant) (token string, expires time.Time, err error) {
	if err := identity.CheckUser(g.Name, g.Role); err != nil {
		return "", time.Time{}, err
	}
	if g.Valid <= 0 || g.Valid > MaxValid || g.Lasts <= 0 || g.Lasts > MaxLasts {
		return "", time.Time{}, fmt.Errorf("a token is valid for up to %s, and its session lasts up to %s", MaxValid, MaxLasts)
	}
	g.By = g.By[:min(len(g.By), maxBy)]
	d.mu.Lock()
	defer d.mu.Unlock()
	d.sweep(now)
	if len(d.tokens) >= MaxTokens {
		return "", time.Time{}, fmt.Errorf("make a token: %w", ErrFull)
	}
	secret := rand.Text()
	p := Pass{Grant: g, Since: now, Expires: now.Add(g.Valid)}
	d.tokens[digestOf(secret)] = p
	return grouped(secret), p.Expires, nil
}

// grouped inserts hyphens for legibility.
func grouped(secret string) string {
	var parts []string
	for c := range slices.Chunk([]byte(secret), 5) {
		parts = append(parts, string(c))
	}
	return strings.Join(parts, "-")
}

// normalize normalizes a typed token: it removes hyphens and blanks, and converts to upper case.
func normalize(token string) string {
	return strings.Map(func(r rune) rune {
		if r == '-' || r == ' ' || r == '\t' {
			return -1
		}
		return r
	}, strings.ToUpper(token))
}

// maxToken bounds the examined part of a token, in bytes.
const maxToken = 64

// Redeem consumes a token and starts a session; secret is the browser's cookie. From is the client's address, and
// origin its prefix for rate limiting. The error is ErrNoToken, ErrTooOften, or wraps ErrFull; the token is then not
// consumed.
func (d *SessionStore) Redeem(now time.Time, origin netip.Prefix, from, token string) (secret string, s Pass, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.sweep(now)
	if !d.tries.allow(now, origin) {
		return "", Pass{}, ErrTooOften
	}
	key := digestOf(normalize(token[:min(len(token), maxToken)]))
	t, ok := d.tokens[key]
	switch {
	case !ok || !t.isValid():
		d.tries.failed(origin)
		return "", Pass{}, ErrNoToken
	case d.countSessions("") >= MaxSessions:
		return "", Pass{}, fmt.Errorf("begin a session: %w", ErrFull)
	}
	delete(d.tokens, key)
	secret = rand.Text()
	s = Pass{Grant: t.Grant, key: SessionKey(secret), From: from, Since: now, Expires: now.Add(t.Lasts), secret: digestOf(secret)}
	id := digestOf(s.key)
	s.ID = hex.EncodeToString(id[:4])
	d.sessions[id] = s
	d.changes++
	return secret, s, nil
}

// countSessions counts the known sessions that began on a node.
func (d *SessionStore) countSessions(node string) (n int) {
	for _, s := range d.sessions {
		if s.Node == node {
			n++
		}
	}
	return n
}

// User returns the user of a session, or Nobody and ErrNoSession.
func (d *SessionStore) User(now time.Time, secret string) (identity.User, error) {
	d.mu.Lock()
	s, ok := d.sessions[digestOf(SessionKey(secret))]
	d.mu.Unlock()
	if !ok || !now.Before(s.Expires) || !s.isValid() {
		return identity.User{}, ErrNoSession
	}
	u := s.User()
	if s.secret != digestOf(secret) {
		u.Role = min(u.Role, identity.Operator)
	}
	return u, nil
}

func (g *Grant) isValid() bool { return g.StillValid == nil || g.StillValid() }

// User is the user of a session.
func (p *Pass) User() identity.User {
	via := "session " + p.ID
	if p.Node != "" {
		via += " of node " + p.Node
	}
	return identity.User{Name: p.Name, Role: p.Role, Via: via + ", token by " + p.By, Token: true, Teller: p.Node}
}

// End ends a session on all nodes, if it exists.
func (d *SessionStore) End(secret string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	id := digestOf(SessionKey(secret))
	if s, ok := d.sessions[id]; ok {
		d.end(id, s.Expires)
	}
}

// Revoke ends all sessions and tokens of a user, and returns their number.
func (d *SessionStore) Revoke(now time.Time, name string) int {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.sweep(now)
	before := len(d.tokens) + len(d.sessions)
	for id, s := range d.sessions {
		if s.Name == name {
			d.end(id, s.Expires)
		}
	}
	d.drop(func(p Pass) bool { return p.Name == name })
	return before - len(d.tokens) - len(d.sessions)
}

// Passes returns all unused tokens and all sessions, oldest first.
func (d *SessionStore) Passes(now time.Time) []Pass {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.sweep(now)
	d.drop(func(p Pass) bool { return !p.isValid() })
	var out []Pass
	for _, m := range []map[digest]Pass{d.tokens, d.sessions} {
		for _, p := range m {
			out = append(out, p)
		}
	}
	slices.SortFunc(out, func(a, b Pass) int { return a.Since.Compare(b.Since) })
	return out
}

// sweep removes expired entries.
func (d *SessionStore) sweep(now time.Time) {
	if d.tokens == nil {
		d.tokens, d.sessions = map[digest]Pass{}, map[digest]Pass{}
		d.ended = map[digest]time.Time{}
	}
	d.drop(func(p Pass) bool { return !now.Before(p.Expires) })
	maps.DeleteFunc(d.ended, func(_ digest, until time.Time) bool { return !now.Before(until) })
}

func (d *SessionStore) drop(ended func(Pass) bool) {
	for _, m := range []map[digest]Pass{d.tokens, d.sessions} {
		for k, p := range m {
			if ended(p) {
				delete(m, k)
			}
		}
	}
}

func digestOf(secret string) digest { return sha256.Sum256([]byte(secret)) }
