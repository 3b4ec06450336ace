package witness

import (
	"bytes"
	"context"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"testing"
	"time"

	"srr/internal/base/clock"
	"srr/internal/base/sockets"
	"srr/internal/config"
	"srr/internal/identity"
	"srr/internal/lease/votes"
	"srr/internal/pki/enrol"
	"srr/internal/pki/pkitest"
	"srr/internal/platform"
	"srr/internal/transport"
	"srr/internal/transport/porttest"
)

func listen(t *testing.T) (net.Listener, netip.AddrPort) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	return l, netip.MustParseAddrPort(l.Addr().String())
}

// TestLearnsOfRevocations: a witness knows no console, and fetches CRLs from the other voters. An unreachable one does
// not block it.
func TestLearnsOfRevocations(t *testing.T) {
	p := pkitest.New(t, "shop")
	p.Node("thief", 9)
	n1, pi := p.Node("n1", 1), p.Node("pi", 0)
	p.Revoke("node/thief", n1)
	id, err := identity.Open(identity.StoreOptions{Dir: n1, Cluster: "shop", Node: "n1", RouterID: 1})
	if err != nil {
		t.Fatal(err)
	}
	log := slog.New(slog.NewTextHandler(t.Output(), nil))
	ctx, stop := context.WithCancel(t.Context())
	l, at := listen(t)
	voter := votes.NewServer(nil, sockets.Host{}, id, log)
	voter.HandleHTTP(transport.Witness, enrol.ForVoters(id, n1, log))
	served := make(chan error, 2)
	go func() { served <- voter.Serve(ctx, l) }()

	nobody, self := porttest.Reserve(t), porttest.Reserve(t)
	dir := t.TempDir()
	c := &config.Config{
		Cluster: "shop", Name: "pi", Paths: config.Paths{State: filepath.Join(dir, "state"), Run: filepath.Join(dir, "run"), PKI: pi},
		Quorum: config.Quorum{Voters: []config.Voter{{Name: "n1", Address: at}, {Name: "n2", Address: nobody}, {Name: "pi", Address: self}}},
	}
	go func() { served <- Run(ctx, c, platform.Linux(), log) }()
	want, err := os.ReadFile(filepath.Join(n1, identity.FileCRLs))
	if err != nil {
		t.Fatal(err)
	}
	patience, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	heard := false
	for range clock.Every(patience, 10*time.Millisecond) {
		if got, err := os.ReadFile(filepath.Join(pi, identity.FileCRLs)); err == nil && bytes.Equal(got, want) {
			heard = true
			break
		}
	}
	if !heard {
		t.Error("it has not heard of it within a minute")
	}
	stop()
	for range 2 {
		if err := <-served; err != nil {
			t.Error(err)
		}
	}
}
