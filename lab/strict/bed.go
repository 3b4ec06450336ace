// Package strict shows and tests that a strict service never runs twice: two servers, and a
// witness that is 100 ms away.
package strict

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"time"

	"srr/lab"
	"srr/lab/cluster"
	"srr/lab/ledger"
)

// The services of the bed: a strict one, and the same without strictness. Both prefer n1 by too little to cause a move.
const (
	Strict     = "ledger"
	Convergent = "journal"
)

// Their addresses.
var (
	StrictAddr     = lab.ServiceAddr(0)
	ConvergentAddr = lab.ServiceAddr(1)
)

// The hosts of the bed.
const (
	witness = "pi"
	first   = "n1"
	second  = "n2"
)

// timers detect a dead neighbor after a second. That is less than any lease, and unlike with BFD, load on the machine
// causes no false detection.
const timers = "hello"

// Bed is a cluster on a lab of the topology witness.
type Bed struct {
	*cluster.Cluster
	lab *lab.Lab
	dir string // of the services' ledgers, outside all nodes
	// fencing: the fence device is unverified or faulty in most steps of its test, so the service is not protected.
	fencing bool
}

// Options of a Bed.
type Options struct {
	SRRD  string        // path of srrd
	Lease time.Duration // 0: the default
	// StopTime is quorum.stop-time, which excludes Lease. 0: the key is absent.
	StopTime time.Duration
	// Settings are further keys of the strict service, in YAML, one per line.
	Settings []string
	Fencing  string            // that section, in YAML; empty: none
	More     []cluster.Service // further services
}

// Start runs srrd on both servers and the witness, and waits until the services run on n1.
func Start(ctx context.Context, l *lab.Lab, o Options) (*Bed, error) {
	b := &Bed{lab: l, dir: filepath.Join(filepath.Dir(l.LedgerProgram()), "written"), fencing: o.Fencing != ""}
	if err := os.MkdirAll(b.dir, 0o755); err != nil {
		return nil, fmt.Errorf("start strict service: %w", err)
	}
	pki, err := cluster.Certify(l, first, second, witness)
	if err != nil {
		return nil, err
	}
	quorum := "{voters: {n1: 10.0.0.1, n2: 10.0.0.2, pi: 10.71.3.3}"
	if o.Lease > 0 {
		quorum += ", lease: " + o.Lease.String()
	}
	if o.StopTime > 0 {
		quorum += ", stop-time: " + o.StopTime.String()
	}
	service := func(name string, addr netip.Addr, more ...string) cluster.Service {
		return cluster.Service{Name: name, On: cluster.Equal(first, second), Settings: append([]string{
			fmt.Sprintf("addresses: [%s]", addr), fmt.Sprintf("run: [%q, %q]", l.LedgerProgram(), b.file(name)),
		}, more...)}
	}
	b.Cluster, err = cluster.Start(l, cluster.Config{
		Binary: o.SRRD, Restart: 100 * time.Millisecond, PKI: pki, Quorum: quorum + "}", Witness: witness, Fencing: o.Fencing,
		Services: append([]cluster.Service{service(Strict, StrictAddr, append(o.Settings, "exclusion: strict")...), service(Convergent, ConvergentAddr)}, o.More...),
	})
	if err != nil {
		return nil, err
	}
	return b, b.Gather(ctx, first)
}

func (b *Bed) file(service string) string { return filepath.Join(b.dir, service) }

// Gather waits until the cluster has settled, and moves both services to a host.
func (b *Bed) Gather(ctx context.Context, host string) error {
	settled := b.Settled
	if b.fencing {
		settled = b.SettledWithFault
	}
	if err := errors.Join(b.lab.WaitReady(ctx), settled(ctx)); err != nil {
		return err
	}
	for _, service := range []string{Strict, Convergent} {
		if b.Holder(ctx, service) == host {
			continue
		}
		if err := b.MoveAndWait(ctx, service, service, host); err != nil {
			return err
		}
	}
	return settled(ctx)
}

// History reads the ledger of a service.
func (b *Bed) History(service string) (ledger.History, error) {
	f, err := os.Open(b.file(service))
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return ledger.Read(f)
}

// Elsewhere waits until a process of the service on another host has written to the ledger, later than any on this
// host, and returns the history until then.
func (b *Bed) Elsewhere(ctx context.Context, service, host string) (ledger.History, error) {
	for {
		h, err := b.History(service)
		if last := h.Last(); err != nil || last.Node == other(host) {
			return h, err
		}
		select {
		case <-ctx.Done():
			return h, fmt.Errorf("wait for %s elsewhere than on %s: %w: %s", service, host, context.Cause(ctx), h)
		case <-time.After(100 * time.Millisecond):
		}
	}
}

// Cut silently disconnects a server from the network, or reconnects it.
func (b *Bed) Cut(host string, off bool) error { return b.lab.Drop(host, "eth0", off) }

// other is the server that takes over.
func other(host string) string {
	if host == first {
		return second
	}
	return first
}
