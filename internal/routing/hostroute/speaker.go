package hostroute

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"srr/internal/doctor"
	"srr/internal/frr/vty"
	"srr/internal/routing"
)

// VTY is the command interface to FRR; see vty.Client.
type VTY interface {
	Show(ctx context.Context, daemon, command string) ([]byte, error)
	ShowJSON(ctx context.Context, daemon, command string, v any) error
	Configure(ctx context.Context, daemon string, lines ...string) error
	Began(daemon string) time.Time
}

// daemon abstracts the differences between bgpd and ospf6d.
type daemon interface {
	// lines returns commands that move a running configuration towards exactly these routes, few enough for one round.
	// Pure.
	lines(is running, routes map[netip.Addr]route) []string
	// examine checks whether routers would learn addresses of these families.
	examine(ctx context.Context, v VTY, is running, families []family) ([]finding, error)
	// advertised returns the host routes that the daemon actually advertises.
	advertised(ctx context.Context, v VTY) (map[netip.Addr]bool, error)
	// behavior is derived from the running configuration. Pure.
	behavior(is running) behavior
}

// behavior describes how a daemon treats routes.
type behavior struct {
	timeout time.Duration // an address that is not advertised after this long is filtered
	advice  string        // the remedy in that case
	// graceful reports whether routers can be told to prefer another path to an address.
	graceful func(netip.Addr) bool
}

// family of addresses, as FRR's commands call it.
type family string

const (
	ipv4 family = "ipv4"
	ipv6 family = "ipv6"
)

func familyOf(a netip.Addr) family {
	if a.Is4() {
		return ipv4
	}
	return ipv6
}

func (f family) title() string { return "IP" + string(f[2:]) }

func familiesOf(routes map[netip.Addr]route) []family {
	all := map[family]bool{}
	for a := range routes {
		all[familyOf(a)] = true
	}
	return slices.Sorted(maps.Keys(all))
}

// finding is about one family; without one, about both.
type finding struct {
	doctor.Finding
	family family
}

// addrStatus is the result of a round for one address.
type addrStatus struct {
	unable   string // why routers would not learn it; "": they would
	lost     bool   // unable in the last round, too: a transient fault causes no failover
	graceful bool   // see behavior
}

const (
	// confirmEvery is how often an advertised route is checked again.
	confirmEvery = 10 * time.Second
	// lostAfter is a little less than two rounds.
	lostAfter = pollInterval * 9 / 10
)

// speaker keeps one daemon announcing. It remembers nothing of its configuration, which it reads each time.
type speaker struct {
	vty      VTY
	protocol routing.Protocol
	daemon   daemon
	// tolerance is how much longer than lostAfter a fault must last to cause a failover.
	tolerance time.Duration

	mu           sync.Mutex // held for a round
	used         bool       // there may be lines of ours
	undone       bool
	unable       map[netip.Addr]time.Time // since when
	unadvertised map[netip.Addr]time.Time // since when it is announced here, and was not seen to be advertised
	confirmed    map[netip.Addr]time.Time // when it last was
	// refused holds, with the reason, the addresses that were never advertised or whose line the daemon rejected. That
	// is observable only while the address is announced; if the entry went with the service, the service would return
	// and be unreachable again. So it is kept until the fingerprint changes.
	refused     map[netip.Addr]string
	fingerprint string
}

func newSpeaker(v VTY, p routing.Protocol, d daemon) *speaker {
	return &speaker{
		vty: v, protocol: p, daemon: d,
		unadvertised: map[netip.Addr]time.Time{}, confirmed: map[netip.Addr]time.Time{}, refused: map[netip.Addr]string{},
	}
}

func (s *speaker) name() string { return string(s.protocol) }

func (s *speaker) read(ctx context.Context) (running, error) {
	text, err := s.vty.Show(ctx, s.name(), "show running-config")
	return parseRunning(string(text)), err
}

// reconcile makes the running configuration fit the routes, and returns it as it was.
func (s *speaker) reconcile(ctx context.Context, routes map[netip.Addr]route) (running, error) {
	is, err := s.read(ctx)
	if err != nil {
		return is, err
	}
	now := fmt.Sprint(is.operatorConfig(), s.vty.Began(s.name()), s.vty.Began(vty.Zebra))
	maps.DeleteFunc(s.refused, func(a netip.Addr, _ string) bool { _, wanted := routes[a]; return !wanted || now != s.fingerprint })
	s.fingerprint = now
	lines := s.daemon.lines(is, routes)
	s.used = len(routes) > 0 || len(lines) > 0
	if len(lines) > 0 {
		clear(s.unadvertised) // its configuration may have been incomplete
	}
	err = s.vty.Configure(ctx, s.name(), lines...)
	if refusal, ok := errors.AsType[*vty.CommandError](err); ok {
		for a, r := range routes {
			if r.announced && s.confirmed[a].IsZero() {
				s.refused[a] = refusal.Error()
			}
		}
		return is, nil // the existing configuration is still valid
	}
	return is, err
}

// round reconciles the daemon and evaluates each address.
func (s *speaker) round(ctx context.Context, routes map[netip.Addr]route, now time.Time) map[netip.Addr]addrStatus {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.undone || len(routes) == 0 && !s.used {
		return nil
	}
	is, err := s.reconcile(ctx, routes)
	faults := faultsOf(s.examine(ctx, is, err, routes))
	m := s.daemon.behavior(is)
	s.confirm(ctx, m, routes, faults, now)
	verdicts, unable := make(map[netip.Addr]addrStatus, len(routes)), map[netip.Addr]time.Time{}
	for a := range routes {
		why := cmp.Or(faults[familyOf(a)], s.refused[a])
		if why != "" {
			unable[a] = since(s.unable, a, now)
		}
		verdicts[a] = addrStatus{why, why != "" && now.Sub(unable[a]) >= lostAfter+s.tolerance, why == "" && m.graceful(a)}
	}
	s.unable = unable
	return verdicts
}

// since is the time that is noted for an address; without one, now.
func since(times map[netip.Addr]time.Time, a netip.Addr, now time.Time) time.Time {
	if t, ok := times[a]; ok {
		return t
	}
	return now
}

// examine returns the findings about a daemon, or a single failure if err says that it could not be read or configured.
func (s *speaker) examine(ctx context.Context, is running, err error, routes map[netip.Addr]route) []finding {
	var all []finding
	if err == nil {
		all, err = s.daemon.examine(ctx, s.vty, is, familiesOf(routes))
	}
	if err == nil {
		return all
	}
	return []finding{{Finding: doctor.Finding{
		Name: s.name(), Level: doctor.Fail, Is: fmt.Sprintf("%s cannot be used: %v", s.name(), err), Want: "a running " + s.name(),
		Lines: []string{"# shell:", fmt.Sprintf("sed -i 's/^%s=no/%[1]s=yes/' /etc/frr/daemons", s.name()), "systemctl restart frr"},
	}}}
}

// faultsOf returns the first reason why each family is not announced.
func faultsOf(all []finding) map[family]string {
	faults := map[family]string{}
	for _, f := range slices.Backward(all) {
		for _, of := range []family{ipv4, ipv6} {
			if f.Level == doctor.Fail && (f.family == "" || f.family == of) {
				faults[of] = f.Is
			}
		}
	}
	return faults
}

// confirm checks that the announced addresses are advertised, and records those that are refused.
func (s *speaker) confirm(ctx context.Context, m behavior, routes map[netip.Addr]route, faults map[family]string, now time.Time) {
	expected := func(a netip.Addr) bool { return routes[a].announced && faults[familyOf(a)] == "" }
	maps.DeleteFunc(s.unadvertised, func(a netip.Addr, _ time.Time) bool { return !expected(a) })
	maps.DeleteFunc(s.confirmed, func(a netip.Addr, at time.Time) bool { return !expected(a) || now.Sub(at) >= confirmEvery })
	due := slices.DeleteFunc(slices.Collect(maps.Keys(routes)), func(a netip.Addr) bool { return !expected(a) || !s.confirmed[a].IsZero() })
	if len(due) == 0 {
		return
	}
	heard, err := s.daemon.advertised(ctx, s.vty)
	if err != nil {
		return // the next round finds out why
	}
	for _, a := range due {
		if heard[a] {
			s.confirmed[a] = now
			delete(s.unadvertised, a)
			delete(s.refused, a)
			continue
		}
		s.unadvertised[a] = since(s.unadvertised, a, now)
		if now.Sub(s.unadvertised[a]) >= m.timeout {
			s.refused[a] = fmt.Sprintf("%s does not advertise %s to any neighbor: %s", s.name(), a, m.advice)
		}
	}
}

// findings are those of the daemon, and one about refused addresses.
func (s *speaker) findings(ctx context.Context, routes map[netip.Addr]route) (all []doctor.Finding) {
	if len(routes) == 0 {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	is, err := s.read(ctx)
	for _, f := range s.examine(ctx, is, err, routes) {
		if f.Level == doctor.OK {
			f.Lines, f.Gain = nil, ""
		}
		all = append(all, f.Finding)
	}
	if refused := slices.SortedFunc(maps.Keys(s.refused), netip.Addr.Compare); len(refused) > 0 {
		all = append(all, doctor.Finding{
			Name: s.name() + "-filter", Level: doctor.Fail, Is: s.refused[refused[0]], Want: "routes to " + strings.Trim(fmt.Sprint(refused), "[]"),
			Gain: "clients reach them on this node; srrd tries again when " + s.name() + "'s configuration changes, or either is restarted",
		})
	}
	return all
}

// undo removes our lines permanently.
func (s *speaker) undo(ctx context.Context) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.undone = true
	if s.used {
		is, err := s.read(ctx)
		return errors.Join(err, s.vty.Configure(ctx, s.name(), s.daemon.lines(is, nil)...))
	}
	return nil
}

// typed wraps lines for vtysh in the commands that enter and leave configuration mode.
func typed(lines ...string) []string {
	return slices.Concat([]string{"configure terminal"}, lines, []string{"end"})
}

// hostOf returns the address of a host route.
func hostOf(prefix string) (netip.Addr, bool) {
	p, err := netip.ParsePrefix(prefix)
	return p.Addr(), err == nil && p.IsSingleIP()
}

func hostRoute(a netip.Addr) netip.Prefix { return netip.PrefixFrom(a, a.BitLen()) }
