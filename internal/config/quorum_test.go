package config

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"srr/internal/service"
)

const voters = "quorum: {voters: {pi: 192.0.2.10, n1: \"10.0.0.1:9000\", n2: 10.0.1.1}}\n"

func TestQuorum(t *testing.T) {
	inDir(t, head+voters)
	c := mustLoad(t)
	if got := fmt.Sprint(c.Quorum); got != "{[{n1 10.0.0.1:9000} {n2 10.0.1.1:8444} {pi 192.0.2.10:8444}] { } 10s 0s}" || c.Witness() {
		t.Errorf("%s, witness: %t", got, c.Witness())
	}
	write(t, "srr.yaml", "cluster: shop\nnode: {name: pi}\n"+strings.Replace(voters, "}}", "}, lease: 2s}", 1))
	c = mustLoad(t)
	if !c.Witness() || c.Quorum.Lease != 2*time.Second {
		t.Errorf("%v, witness: %t", c.Quorum, c.Witness())
	}
}

// TestStrict: a strict service is released by a verified stop, and may survive the loss of the medium, since its lease
// decides.
func TestStrict(t *testing.T) {
	inDir(t, head+voters+`groups: {g: {}}
services:
  ledger: {addresses: [10.1.0.1], exclusion: strict, on-medium-loss: {keep: 10s}}
  disk: {group: g, unit: disk.mount, exclusion: strict}
  data: {group: g, addresses: [10.1.0.2], depends-on: [disk], on-medium-loss: {keep: 10s}}
  web: {addresses: [10.1.0.3]}
`)
	type result struct {
		Strict    bool
		Release   service.Release
		DeadAfter time.Duration
		Keep      time.Duration
	}
	got := map[string]result{}
	for _, s := range mustLoad(t).Services {
		got[s.Name] = result{s.Strict, s.Release, s.DeadAfter, s.OnMediumLoss}
	}
	if diff := cmp.Diff(map[string]result{
		"ledger": {true, service.ReleaseVerified, 0, 10 * time.Second},
		"disk":   {true, service.ReleaseVerified, 0, 0},
		"data":   {false, service.ReleaseVerified, 0, 10 * time.Second},
		"web":    {false, service.ReleaseAddress, 7 * time.Second, 0},
	}, got); diff != "" {
		t.Error(diff)
	}
}

func TestStrictRefused(t *testing.T) {
	for name, c := range map[string]struct{ quorum, keys, want string }{
		"no quorum":  {"", "", "srr.yaml:5:46: a strict service needs voters"},
		"release":    {voters, ", release: address", "srr.yaml:6:63: release by address contradicts"},
		"dead-after": {voters, ", dead-after: 30s", "srr.yaml:6:66: dead-after contradicts"},
		"said twice": {voters, ", release: verified, dead-after: 0", ""},
	} {
		inDir(t, head+c.quorum+"services:\n  ledger: {addresses: [10.1.0.1], exclusion: strict"+c.keys+"}\n")
		_, err := Load(t.Context(), "srr.yaml", Source{})
		problems, _ := errors.AsType[Problems](err)
		switch {
		case c.want == "" && err != nil, c.want != "" && (len(problems) != 1 || problems[0].Hint == ""):
			t.Errorf("%s: %v", name, err)
		case c.want != "" && !strings.HasPrefix(problems[0].Error(), c.want):
			t.Errorf("%s: %s, want %s", name, problems[0].Error(), c.want)
		}
	}
}

// TestQuorumReload: new voters, and the services that need them, wait for a restart.
func TestQuorumReload(t *testing.T) {
	idle := Running{Inactive: func(string) bool { return true }}
	inDir(t, head+"services: {a: {addresses: [10.1.0.1]}}\n")
	old := mustLoad(t)
	write(t, "srr.yaml", head+voters+"services: {a: {addresses: [10.1.0.1], exclusion: strict}, b: {addresses: [10.1.0.2], exclusion: strict}, c: {addresses: [10.1.0.3]}}\n")
	next := mustLoad(t)
	p := PlanReload(old, next, idle)
	if len(p.Now.Quorum.Voters) != 3 || len(p.Now.Services) != 3 || !p.Now.Services[0].Strict || p.Blocked != nil {
		t.Errorf("the first voters: %v are blocked", p.Blocked)
	}
	for i, live := range []bool{false, true, true} { // the first voter is this node
		moved := *next
		moved.Quorum.Voters = slices.Clone(next.Quorum.Voters)
		moved.Quorum.Voters[i].Address = netip.MustParseAddrPort("192.0.2.99:8444")
		moved.Quorum.Lease *= 2
		p = PlanReload(next, &moved, idle)
		if slices.Equal(p.Now.Quorum.Voters, moved.Quorum.Voters) != live || (p.Live != nil) != live || p.Now.Quorum.Lease != next.Quorum.Lease {
			t.Errorf("voter %d moves: live %v, blocked %v", i, p.Live, p.Blocked)
		}
	}
	p = PlanReload(next, old, idle)
	if len(p.Now.Quorum.Voters) != 3 || len(p.Now.Services) != 1 || p.Now.Services[0].Strict {
		t.Errorf("and back: %+v", p.Now)
	}
}

func TestStopTime(t *testing.T) {
	const voters = "voters: {n1: 10.0.0.1, n2: 10.0.1.1, pi: 192.0.2.10}"
	inDir(t, head+"tolerance: 20s\nwatchdog: observe\nquorum: {stop-time: 5s, "+voters+"}\n")
	c := mustLoad(t)
	if want := 29 * time.Second; c.Quorum.Lease != want {
		t.Errorf("the lease is %s, want %s", c.Quorum.Lease, want)
	}
	if got := c.WatchdogSettings().Timeout; got != 22*time.Second {
		t.Errorf("the watchdog's timeout is %s, want 2 s more than the tolerance", got)
	}
}
