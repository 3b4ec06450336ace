package daemon_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"srr/internal/api"
	"srr/internal/daemon"
	"srr/internal/identity"
	"srr/internal/pki/ca"
	"srr/internal/service"
)

// newSharedCluster starts a cluster that has opted in, with the CA on n1 and without services. Fewer than three
// nodes have no voters.
func newSharedCluster(t testing.TB, size int) *cluster {
	c := newCluster(t, size, "")
	c.shared = true
	if size < 3 {
		c.voters = nil
	}
	c.giveCA(c.members[0])
	c.start()
	c.awaitSettled()
	c.enable()
	return c
}

// giveCA makes a member the CA host. The test's PKI issues nothing afterwards.
func (c *cluster) giveCA(m *member) {
	if err := os.Rename(c.pki.Release(), filepath.Join(m.pki, identity.DirCA)); err != nil {
		c.t.Fatal(err)
	}
}

// enable opts in as soon as all members listen, and waits until every one has the first revision and the CA.
func (c *cluster) enable() {
	c.t.Helper()
	daemon.Eventually(c.t, "cluster enable", func() bool {
		_, err := c.members[0].try(api.SharedChange{Do: api.SharedEnable})
		return err == nil
	})
	c.awaitCurrent(c.members...)
	for _, m := range c.members {
		daemon.Eventually(c.t, "the CA on "+m.name, func() bool { return ca.Stamp(filepath.Join(m.pki, identity.DirCA)) != "" })
	}
}

// awaitCurrent waits until each of the members sees all of them at the same revision.
func (c *cluster) awaitCurrent(members ...*member) {
	c.t.Helper()
	expected := c.expected(members)
	c.awaitCheck("the same revision everywhere", expected.RevisionApplied)
}

func (m *member) try(c api.SharedChange) (api.SharedResult, error) {
	m.await("the API", func(*api.Snapshot) bool { return true })
	return m.Daemon().Shared().ChangeShared(m.cluster.t.Context(), "root", c)
}

// change carries out a command that must succeed.
func (m *member) change(c api.SharedChange) api.SharedResult {
	t := m.cluster.t
	t.Helper()
	result, err := m.try(c)
	if r, ok := errors.AsType[*api.Refusal](err); ok {
		t.Fatalf("%s on %s: %+v", c.Do, m.name, *r)
	} else if err != nil || result.Failing != nil {
		t.Fatalf("%s on %s: %v, %+v", c.Do, m.name, err, result)
	}
	return result
}

// refused carries out a command that a rule must refuse, and returns all texts of the refusal.
func (m *member) refused(rule string, c api.SharedChange) string {
	t := m.cluster.t
	t.Helper()
	result, err := m.try(c)
	r, ok := errors.AsType[*api.Refusal](err)
	if !ok || r.Rule != rule {
		t.Fatalf("%s on %s: %+v, %v; want the refusal %q", c.Do, m.name, result, err, rule)
	}
	return strings.Join(append([]string{r.Text, r.Advice}, r.List...), "\n")
}

// applying is the command that applies a file with these services.
func applying(services string, down ...string) api.SharedChange {
	return api.SharedChange{Do: api.SharedApply, Files: []api.SharedFile{{Name: "my.yaml", Text: "services:\n" + services}}, Down: down}
}

// halt stops the daemon, and waits for it.
func (m *member) halt() {
	m.cluster.t.Helper()
	m.Signal()
	if err := m.Wait(); err != nil {
		m.cluster.t.Errorf("%s: %v", m.name, err)
	}
}

// starts counts how often this node has begun to start a service.
func (m *member) starts(name string) (n int) {
	for e, err := range m.Events(m.cluster.t.Context(), api.EventQuery{Service: name}) {
		if err == nil && e.To == service.Starting.String() && e.From != e.To {
			n++
		}
	}
	return n
}
