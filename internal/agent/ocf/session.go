package ocf

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"srr/internal/agent"
	"srr/internal/agent/ocf/crm"
	"srr/internal/agent/process"
	"srr/internal/durable"
)

// session is what a promotable agent learns of the cluster with each call, and tells it. The agent's turn
// guards it.
type session struct {
	agent    *Agent
	cluster  agent.Cluster
	stateDir string

	heard bool                        // this node knows what the others run
	kept  string                      // the attributes as they are on the disk
	now   atomic.Pointer[crm.Cluster] // status reads it without the turn
	told  *crm.Cluster                // as of the last notifications
}

func (s *session) file() string  { return filepath.Join(s.agent.Dir(), "crm.json") }
func (s *session) tools() string { return filepath.Join(s.agent.Dir(), "bin") }
func (s *session) state() string { return s.agent.Name() + ".attributes" }

// begin gives the actions of one call the cluster as it is now.
func (s *session) begin(promoted bool) error {
	if s.now.Load() == nil {
		b, err := os.ReadFile(filepath.Join(s.stateDir, s.state()))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		if err := crm.Install(s.tools()); err != nil {
			return err
		}
		s.kept = string(b)
	}
	own, err := crm.Decode(s.kept)
	if err != nil {
		return fmt.Errorf("%s: %w; remove it if another node has them", filepath.Join(s.stateDir, s.state()), err)
	}
	self, peers, heard := s.cluster.Peers(s.agent.Name())
	s.heard = heard
	return s.use(crm.Join(s.agent.Name(), own, crm.Node{Name: self, Online: true, Promoted: promoted, Ready: !promoted}, peers))
}

func (s *session) use(c *crm.Cluster) error {
	s.now.Store(c)
	s.agent.roles = s.environment(c)
	return c.Write(s.file())
}

// newLife ends the attributes of this node that are not for ever.
func (s *session) newLife() error {
	c, err := crm.Read(s.file())
	if err != nil {
		return err
	}
	c.NewLife(time.Now())
	return s.use(c)
}

// end keeps what the actions have written, and then tells the others.
func (s *session) end() error {
	c, err := crm.Read(s.file())
	if err != nil {
		return err
	}
	s.now.Store(c)
	text := c.Attributes.Encode()
	if text != s.kept {
		if err := s.keep(text); err != nil {
			return fmt.Errorf("keep the attributes: %w", err)
		}
		s.kept = text
	}
	return s.cluster.Share(s.agent.Name(), text)
}

func (s *session) keep(text string) error {
	dir, err := os.OpenRoot(s.stateDir)
	if err != nil {
		return err
	}
	defer dir.Close()
	return durable.WriteFile(dir, s.state(), []byte(text), 0o600)
}

// whyNot is crm.Cluster.WhyNot, after what the actions have written.
func (s *session) whyNot() string {
	c, err := crm.Read(s.file())
	if err != nil {
		return err.Error()
	}
	return c.WhyNot()
}

func (s *session) table() string {
	if c := s.now.Load(); c != nil {
		return "\n" + c.Table()
	}
	return ""
}

func online(n crm.Node) bool     { return n.Online }
func promoted(n crm.Node) bool   { return n.Promoted }
func unpromoted(n crm.Node) bool { return n.Online && !n.Promoted }

const meta = "OCF_RESKEY_CRM_meta_"

// nodes is a variable of notifications. Pacemaker writes an empty list as a space, and agents test for that.
func nodes(what string, names []string) string {
	if len(names) == 0 {
		names = []string{" "}
	}
	return meta + "notify_" + what + "_uname=" + strings.Join(names, " ")
}

// environment is what Pacemaker adds for a promotable clone.
func (s *session) environment(c *crm.Cluster) []string {
	others := func(n crm.Node) bool { return unpromoted(n) && n.Name != c.Self }
	return []string{
		crm.File + "=" + s.file(), "HA_SBIN_DIR=" + s.tools(), "PATH=" + s.tools() + ":" + process.DefaultPath,
		"OCF_RESKEY_crm_feature_set=" + crm.FeatureSet,
		meta + "on_node=" + c.Self, meta + "promotable=true", meta + "notify=true", meta + "globally_unique=false",
		fmt.Sprint(meta, "clone_max=", len(c.Nodes)), meta + "clone_node_max=1",
		meta + "promoted_max=1", meta + "promoted_node_max=1", meta + "master_max=1", meta + "master_node_max=1",
		nodes("all", c.Names(func(crm.Node) bool { return true })), nodes("available", c.Names(online)), nodes("active", c.Names(online)),
		nodes("promoted", c.Names(promoted)), nodes("master", c.Names(promoted)),
		nodes("unpromoted", c.Names(others)), nodes("slave", c.Names(others)),
	}
}

// notify tells the agent what has happened since it was told last, in the order of Pacemaker's transitions.
// Nothing waits for notifications, so there are none before an action. As there, their failures do not count.
func (s *session) notify(ctx context.Context, req agent.Request) {
	now, was := s.now.Load(), s.told
	m := Known(s.agent.name) // nil: it could not be read in time, and the agent may depend on them
	if _, advertised := m.Action("notify"); !advertised && m != nil {
		return
	}
	if was == nil {
		was = &crm.Cluster{}
	}
	only := func(a, b *crm.Cluster, fits func(crm.Node) bool) []string {
		return slices.DeleteFunc(a.Names(fits), func(name string) bool { return slices.Contains(b.Names(fits), name) })
	}
	for _, n := range []struct {
		action string
		on     []string
	}{
		{"demote", only(was, now, promoted)},
		{"stop", only(was, now, online)},
		{"start", only(now, was, online)},
		{"promote", only(now, was, promoted)},
	} {
		if len(n.on) > 0 {
			s.agent.act(ctx, "notify", req, meta+"notify_type=post", meta+"notify_operation="+n.action, nodes(n.action, n.on))
		}
	}
	if ctx.Err() == nil {
		s.told = now
	}
}
