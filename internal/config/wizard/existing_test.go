package wizard

import (
	"errors"
	"math/rand/v2"
	"net/netip"
	"path/filepath"
	"strings"
	"testing"

	"srr/internal/base/subnet"
	"srr/internal/config"
	"srr/internal/identity"
	"srr/internal/journal"
	"srr/internal/sharedconfig"
	"srr/internal/sharedconfig/history"
	"srr/internal/sharedconfig/setup"
)

const (
	foundingPeers = "n1=192.0.2.1,n2=192.0.2.22,n3=192.0.2.3"
	otherPeers    = "n1=192.0.2.1,n2=192.0.2.2,n3=192.0.2.3"
)

// founder is a host on which srrd init has run, and then srrd.
type founder struct {
	*testing.T
	options Options
	env     Env
}

func newFounder(t *testing.T) *founder {
	t.Helper()
	freshDir(t)
	f := &founder{T: t, env: Env{In: strings.NewReader(""), Out: new(strings.Builder), State: "state"}}
	f.env.PKI, _ = filepath.Abs("pki")
	f.env.Subnets = []subnet.Connected{{Interface: "eth0", Addr: netip.MustParseAddr("192.0.2.1"), Subnet: netip.MustParsePrefix("192.0.2.0/24")}}
	f.options = Options{
		File: "srr.yaml", Yes: true, Shared: true, Force: true, Cluster: "shop", Peers: foundingPeers,
		Service: FirstService{Name: "web", Address: "192.0.2.80/24", Kind: "none"},
	}
	f.mustRun()
	write(t, "state/votes/state.jsonl", "")
	write(t, "state/lock", "")
	return f
}

func (f *founder) mustRun() {
	f.Helper()
	if err := Run(f.Context(), f.options, f.env); err != nil {
		f.Fatalf("init fails with %v, want success", err)
	}
}

// refusal returns the error of a run that must change nothing.
func (f *founder) refusal() error {
	f.Helper()
	before := tree(f.T)
	err := Run(f.Context(), f.options, f.env)
	if err == nil {
		f.Fatal("init succeeds, want a refusal")
	}
	if tree(f.T) != before {
		f.Error("a refused init has changed files, want no change")
	}
	return err
}

func (f *founder) head(pki string) *history.Entry {
	f.Helper()
	log, err := sharedconfig.ReadLog(pki)
	if err != nil {
		f.Fatalf("%s: %v, want a history", pki, err)
	}
	return log.Head()
}

func TestForceCorrectsUnusedCluster(t *testing.T) {
	for name, correct := range map[string]func(*Options){
		"address":    func(o *Options) { o.Peers = otherPeers },
		"own name":   func(o *Options) { o.Peers = strings.Replace(o.Peers, "n1", "a1", 1) },
		"link":       func(o *Options) { o.Peers += "+198.51.100.3" },
		"router IDs": func(o *Options) { o.RouterIDs = "n1=10.0.0.1" },
		"cluster":    func(o *Options) { o.Cluster = "store" },
		"service":    func(o *Options) { o.Service.Address = "192.0.2.81/24" },
	} {
		t.Run(name, func(t *testing.T) {
			f := newFounder(t)
			former := f.head("pki").ID
			correct(&f.options)
			f.mustRun()
			f.mustRun()
			if f.head("pki").ID == former {
				t.Error("the cluster is unchanged, want a new one")
			}
			copies, _ := filepath.Glob("pki.old-*")
			if len(copies) != 1 {
				t.Fatalf("the copies are %v, want one", copies)
			}
			if f.head(copies[0]).ID != former {
				t.Error("the copy has another history, want the former one")
			}
			if votes, _ := filepath.Glob("state/votes"); votes != nil {
				t.Error("the former votes remain, want them set aside")
			}
		})
	}
}

func TestForceKeepsClusterWithSameArguments(t *testing.T) {
	f := newFounder(t)
	former := f.head("pki").ID
	f.options.Console = true
	f.options.Tolerance = "5s"
	f.options.Service = FirstService{}
	f.mustRun()
	if f.head("pki").ID != former {
		t.Error("local settings have founded the cluster anew, want it kept")
	}
}

func TestForceRefusesWhileSrrdRuns(t *testing.T) {
	f := newFounder(t)
	lock, err := journal.Lock("state")
	if err != nil {
		t.Fatal(err)
	}
	defer lock.Close()
	f.options.Peers = otherPeers
	if err := f.refusal(); !errors.Is(err, errRunning) {
		t.Errorf("the error is %v, want %v", err, errRunning)
	}
}

// newRestored returns a host whose cluster cannot be founded anew.
func newRestored(t *testing.T) *founder {
	t.Helper()
	f := newFounder(t)
	root := sharedconfig.Root{Cluster: "shop", Author: "n1", Summary: "restore a backup", Trust: f.head("pki").Trust}
	f.env.PKI += "-restored"
	if err := setup.Found(f.env.PKI, root, func() error { return nil }); err != nil {
		t.Fatal(err)
	}
	f.mustRun()
	return f
}

func TestForceKeepsRestoredCluster(t *testing.T) {
	f := newRestored(t)
	f.options.Peers = otherPeers
	if err := f.refusal(); !strings.Contains(err.Error(), foundingPeers) {
		t.Errorf("the error is %v, want it to name the peers", err)
	}
}

func TestRepeatedInitAgreesWithCertificates(t *testing.T) {
	for name, newHost := range map[string]func(*testing.T) *founder{"unused": newFounder, "in use": newRestored} {
		t.Run(name, func(t *testing.T) {
			f := newHost(t)
			random := rand.New(rand.NewPCG(1, 1))
			oneOf := func(values ...string) string { return values[random.IntN(len(values))] }
			for range 30 {
				f.options.Force = random.IntN(4) > 0
				f.options.Cluster = oneOf("", "shop", "store")
				f.options.Name = oneOf("", "", "n1", "n2", "a1")
				f.options.Peers = oneOf(foundingPeers, foundingPeers, otherPeers, "a1=192.0.2.1,n2=192.0.2.2")
				before := tree(t)
				if err := Run(t.Context(), f.options, f.env); err != nil && tree(t) != before {
					t.Fatalf("%+v changes files and fails with %v, want no change", f.options, err)
				}
				f.expectCertifiedNames()
			}
		})
	}
}

func (f *founder) expectCertifiedNames() {
	f.Helper()
	cluster, node, err := identity.LocalNode(f.env.PKI)
	if err != nil {
		f.Fatal(err)
	}
	c, err := config.Load(f.Context(), f.options.File, config.Source{Unshared: true})
	if err != nil {
		f.Fatal(err)
	}
	if c.Cluster != cluster {
		f.Fatalf("after %+v the file names cluster %s, want %s", f.options, c.Cluster, cluster)
	}
	if c.Name != node.Name {
		f.Fatalf("after %+v the file names node %s, want %s", f.options, c.Name, node.Name)
	}
}
