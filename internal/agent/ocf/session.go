package ocf

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync/atomic"

	"srr/internal/agent"
	"srr/internal/agent/ocf/crm"
	"srr/internal/agent/process"
	"srr/internal/base/atomicfile"
)

// session exchanges cluster state with a promotable agent at each call. The agent's lock guards it.
type session struct {
	agent    *Agent
	cluster  agent.Cluster
	stateDir string

	peersKnown bool                        // this node knows the state of the others
	saved      string                      // the attributes as stored on disk
	now        atomic.Pointer[crm.Cluster] // status reads it without the lock
	known      crm.Notified                // nil: not read yet, see notified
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
		s.saved = string(b)
	}
	own, err := crm.Decode(s.saved)
	if err != nil {
		return fmt.Errorf("%s: %w; remove it if another node has them", filepath.Join(s.stateDir, s.state()), err)
	}
	self, peers, heard := s.cluster.Peers(s.agent.Name())
	s.peersKnown = heard
	return s.use(crm.Join(s.agent.instance, own, crm.Node{Name: self, Online: true, Promoted: promoted, Ready: !promoted}, peers))
}

func (s *session) use(c *crm.Cluster) error {
	s.now.Store(c)
	s.agent.roles = s.environment(c)
	return c.Write(s.file())
}

// update changes the cluster that the following actions see, keeping what the earlier ones have written.
func (s *session) update(change func(*crm.Cluster)) error {
	c, err := crm.Read(s.file())
	if err != nil {
		return err
	}
	change(c)
	return s.use(c)
}

// end stores the attributes that the actions have written, and then floods them.
func (s *session) end() error {
	c, err := crm.Read(s.file())
	if err != nil {
		return err
	}
	s.now.Store(c)
	text := c.Attributes.Encode()
	if text != s.saved {
		if err := s.save(text); err != nil {
			return fmt.Errorf("keep the attributes: %w", err)
		}
		s.saved = text
	}
	if s.cluster.Share(s.agent.Name(), text) == nil {
		return nil
	}
	short := c.Attributes // if the record is full, the agent's attributes take precedence over the term
	short.Term = 0
	return s.cluster.Share(s.agent.Name(), short.Encode())
}

func (s *session) save(text string) error {
	dir, err := os.OpenRoot(s.stateDir)
	if err != nil {
		return err
	}
	defer dir.Close()
	return atomicfile.WriteFile(dir, s.state(), []byte(text), 0o600)
}

// whyNot is crm.Cluster.WhyNot, including the writes of the actions.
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

func online(n crm.Node) bool { return n.Online }

const meta = "OCF_RESKEY_CRM_meta_"

// environment returns the variables that Pacemaker adds for a promotable clone.
func (s *session) environment(c *crm.Cluster) []string {
	return append([]string{
		crm.File + "=" + s.file(), "HA_SBIN_DIR=" + s.tools(), "PATH=" + s.tools() + ":" + process.DefaultPath,
		"OCF_RESKEY_crm_feature_set=" + crm.FeatureSet,
		meta + "on_node=" + c.Self, meta + "promotable=true", meta + "notify=true", meta + "globally_unique=false",
		fmt.Sprint(meta, "clone_max=", len(c.Nodes)), meta + "clone_node_max=1",
		meta + "promoted_max=1", meta + "promoted_node_max=1", meta + "master_max=1", meta + "master_node_max=1",
		nodes("all", c.Names(func(crm.Node) bool { return true })), nodes("available", c.Names(online)),
	}, instances(c, c.Baseline(), crm.Event{})...)
}
