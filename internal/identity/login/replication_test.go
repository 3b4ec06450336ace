package login

import (
	"errors"
	"strings"
	"testing"
	"time"

	"srr/internal/identity"
)

// replicate replicates the sessions of one node to another.
func replicate(t *testing.T, from, to *SessionStore, name, there string) {
	t.Helper()
	sessions, ended := from.Export(noon, there)
	to.ImportEnded(noon, ended)
	for i := range sessions {
		if err := to.Import(noon, name, &sessions[i], nil); err != nil {
			t.Error(err)
		}
	}
}

// begin logs anna in as an administrator at n1, and replicates the session to n2.
func begin(t *testing.T) (n1, n2 *SessionStore, secret string) {
	t.Helper()
	n1, n2 = new(SessionStore), new(SessionStore)
	admin := anna
	admin.Role = identity.Administrator
	secret, _, err := n1.Redeem(noon, here, "192.0.2.7:4711", issue(t, n1, admin))
	if err != nil {
		t.Fatal(err)
	}
	replicate(t, n1, n2, "n1", "10.0.0.2")
	return n1, n2, secret
}

// TestSessionElsewhere: on another node a session has at most the operator role, even with the original cookie. So has
// its session key on the first node.
func TestSessionElsewhere(t *testing.T) {
	n1, n2, secret := begin(t)
	for _, c := range []struct {
		at     *SessionStore
		cookie string
		want   identity.Role
	}{
		{n1, secret, identity.Administrator},
		{n2, secret, identity.Operator},
		{n2, SessionKey(secret), identity.Operator},
		{n1, SessionKey(secret), identity.Operator},
	} {
		if u, err := c.at.User(noon, c.cookie); err != nil || u.Role != c.want || u.Name != "anna" || !u.Token {
			t.Errorf("%+v %v, want %s", u, err, c.want)
		}
	}
	if list := n2.Passes(noon); len(list) != 1 || list[0].Node != "n1" || list[0].ID != n1.Passes(noon)[0].ID {
		t.Errorf("%+v", list)
	}
	if own, _ := n2.Export(noon, "10.0.0.1"); len(own) != 0 {
		t.Error("n2 vouches for a session of n1")
	}
	if _, err := n2.User(noon.Add(anna.Lasts), secret); !errors.Is(err, ErrNoSession) {
		t.Errorf("after its end: %v", err)
	}
}

// TestEndsEverywhere: any node can end a session, even if the tombstone arrives before the session.
func TestEndsEverywhere(t *testing.T) {
	for name, end := range map[string]func(n1, n2 *SessionStore, secret string){
		"logged out where it began": func(n1, _ *SessionStore, secret string) { n1.End(secret) },
		"logged out elsewhere":      func(_, n2 *SessionStore, secret string) { n2.End(SessionKey(secret)) },
		"ended where it began":      func(n1, _ *SessionStore, _ string) { n1.Revoke(noon, "anna") },
		"ended elsewhere":           func(_, n2 *SessionStore, _ string) { n2.Revoke(noon, "anna") },
	} {
		n1, n2, secret := begin(t)
		n3, before := new(SessionStore), n1.Changes()+n2.Changes()
		old, _ := n1.Export(noon, "10.0.0.3")
		end(n1, n2, secret)
		if n1.Changes()+n2.Changes() == before {
			t.Errorf("%s: nobody is told", name)
		}
		replicate(t, n1, n2, "n1", "10.0.0.2")
		replicate(t, n2, n1, "n2", "10.0.0.1")
		replicate(t, n2, n3, "n2", "10.0.0.3")
		if err := n3.Import(noon, "n1", &old[0], nil); err != nil {
			t.Error(err)
		}
		for i, d := range []*SessionStore{n1, n2, n3} {
			if u, err := d.User(noon, secret); err == nil {
				t.Errorf("%s: n%d lets in %+v", name, i+1, u)
			}
		}
	}
}

// TestTicket: it begins the session at one node, once, and in no other name.
func TestTicket(t *testing.T) {
	n1, n2, secret := begin(t)
	enter := func(d *SessionStore, node, ticket string) (string, error) {
		s, _, err := d.Enter(noon, here, node, ticket)
		return s, err
	}
	ticket := Ticket(secret, "anna", "10.0.0.2")
	if TicketOf(ticket) != "anna" || TicketOf(issue(t, n1, anna)) != "" || strings.Contains(ticket, secret) || strings.Contains(ticket, SessionKey(secret)) {
		t.Errorf("ticket %s", ticket)
	}
	for _, wrong := range []string{"", "x", strings.Replace(ticket, "anna", "bert", 1), ticket + "a", Ticket("made up", "anna", "10.0.0.2"), Ticket(secret, "bert", "10.0.0.2")} {
		if _, err := enter(n2, "10.0.0.2", wrong); !errors.Is(err, ErrNoToken) {
			t.Errorf("%q: %v", wrong, err)
		}
	}
	if _, err := enter(n1, "10.0.0.1", ticket); !errors.Is(err, ErrNoToken) {
		t.Errorf("at another node: %v", err)
	}
	got, err := enter(n2, "10.0.0.2", ticket)
	if u, e := n2.User(noon, got); err != nil || e != nil || u.Role != identity.Operator || got == secret {
		t.Errorf("%+v %v %v", u, err, e)
	}
	if _, err := enter(n2, "10.0.0.2", ticket); !errors.Is(err, ErrNoToken) {
		t.Errorf("twice: %v", err)
	}
	onwards := Ticket(got, "anna", "10.0.0.1") // from there, and back
	if _, err := enter(n1, "10.0.0.1", onwards); err != nil {
		t.Errorf("from n2 to n1: %v", err)
	}
}

// TestHostileNode: it cannot create an administrator or an endless session, nor exhaust memory.
func TestHostileNode(t *testing.T) {
	var d SessionStore
	said := func(change func(*SharedSession)) *SharedSession {
		id := digestOf(issue(t, new(SessionStore), anna))
		p := &SharedSession{ID: id[:], Seal: id[:], Name: "anna", Role: "administrator", Expires: noon.Add(time.Hour)}
		change(p)
		return p
	}
	for name, p := range map[string]*SharedSession{
		"for ever":   said(func(p *SharedSession) { p.Expires = noon.Add(1000 * time.Hour) }),
		"of no user": said(func(p *SharedSession) { p.Name = "<b>" }),
		"of no role": said(func(p *SharedSession) { p.Role = "king" }),
		"of no ID":   said(func(p *SharedSession) { p.ID = p.ID[1:] }),
		"of no seal": said(func(p *SharedSession) { p.Seal = nil }),
	} {
		if err := d.Import(noon, "n2", p, nil); err == nil || len(d.Passes(noon)) != 0 {
			t.Errorf("a session %s is taken", name)
		}
	}
	for i := range MaxSessions + 1 {
		if err := d.Import(noon, "n2", said(func(*SharedSession) {}), nil); (err == nil) != (i < MaxSessions) {
			t.Errorf("session %d: %v", i, err)
		}
	}
	for _, p := range d.Passes(noon) {
		if p.Role != identity.Operator {
			t.Fatalf("%+v", p)
		}
	}
	d.ImportEnded(noon, []Ended{{ID: []byte("short"), Until: noon.Add(time.Hour)}})
	for i := range maxEnded + 10 {
		id := digestOf(strings.Repeat("x", i))
		d.ImportEnded(noon, []Ended{{id[:], noon.Add(time.Hour)}})
	}
	if n := len(d.Passes(noon)); n != MaxSessions || len(d.ended) > maxEnded {
		t.Errorf("%d sessions, %d ended", n, len(d.ended))
	}
	if _, _, err := d.Redeem(noon, here, "", issue(t, &d, anna)); err != nil {
		t.Errorf("nobody can log in here: %v", err)
	}
}

// TestTicketIsSpentInAnySpelling: base32 has more than one for the same bytes.
func TestTicketIsSpentInAnySpelling(t *testing.T) {
	_, n2, secret := begin(t)
	ticket := Ticket(secret, "anna", "10.0.0.2")
	if _, _, err := n2.Enter(noon, here, "10.0.0.2", ticket); err != nil {
		t.Fatal(err)
	}
	if _, _, err := n2.Enter(noon, here, "10.0.0.2", "\n"+ticket); !errors.Is(err, ErrNoToken) {
		t.Errorf("once more: %v", err)
	}
}

// TestTicketsOfOneSession, which its user can create at will, do not block those of other sessions.
func TestTicketsOfOneSession(t *testing.T) {
	n1, n2, secret := begin(t)
	for i := range maxSpent + 1 {
		if _, _, err := n2.Enter(noon, here, "10.0.0.2", Ticket(secret, "anna", "10.0.0.2")); errors.Is(err, ErrFull) != (i == maxSpent) {
			t.Fatalf("ticket %d: %v", i, err)
		}
	}
	other, _, err := n1.Redeem(noon, here, "", issue(t, n1, anna))
	if err != nil {
		t.Fatal(err)
	}
	replicate(t, n1, n2, "n1", "10.0.0.2")
	if _, _, err := n2.Enter(noon, here, "10.0.0.2", Ticket(other, "anna", "10.0.0.2")); err != nil {
		t.Errorf("another session: %v", err)
	}
}
