package bench

import (
	"context"
	"errors"
	"net/netip"
	"syscall"
	"time"

	"srr/lab"
	"srr/lab/echo"
	"srr/lab/poll"
	"srr/lab/trial"
)

// setup selects the software that a case runs on.
type setup uint8

const (
	mainCluster setup = iota
	hundred
	thousand
	thousandSigned
	floor        // without any daemon
	keepalived   // without srrd
	pacemaker    // without srrd
	otherNetwork // see networks
	floorLAN     // without any daemon
	wide         // on lab.Wide
	floorWide    // the same without any daemon
)

// testCase is one fault whose outage is measured.
type testCase struct {
	name  string
	about string
	setup setup
	// prepare makes one trial.
	prepare func(ctx context.Context, e *env) (trial.Trial, error)
	// repair undoes the fault. The environment is settled afterwards.
	repair func(ctx context.Context, e *env) error
}

var cases = []testCase{
	{"planned-move", "operator moves a bare address", mainCluster, plannedMove, nil},
	{"planned-move-server", "operator moves an address with its server", mainCluster, plannedMoveServer, nil},
	{"service-crash", "kill -9 of the service's process", mainCluster, serviceCrash, nil},
	{"service-crash-busy", "the same while another program keeps a processor busy", mainCluster, busy(serviceCrash), nil},
	{"power-off", "its node loses power; links stay up", mainCluster, powerOff("vip"), powerOn},
	{"power-off-server", "the same, until the server answers on the next node", mainCluster, powerOffServer, powerOn},
	{"link-down", "one of two links of its node", mainCluster, linkDown, linkUp},
	{"router-off", "the router that the client uses loses power", mainCluster, routerOff, routersOn},
	{"ospfd-crash", "kill -9 of ospfd on its node", mainCluster, ospfdCrash, ospfdStart},
	{"srrd-kill", "kill -9 of srrd, started again after 0.1 s", mainCluster, srrdKill, nil},
	{"srrd-kill-no-restart", "kill -9 of srrd, not started again", mainCluster, srrdEnd, srrdStart},
	{"power-off-100", "its node loses power, with 100 addresses", hundred, powerOffMany(100), powerOn},
	{"power-off-1000", "its node loses power, with 1,000 addresses", thousand, powerOffMany(1000), powerOn},
	{"srrd-kill-1000", "kill -9 of srrd, started again, on a node with 1,000 addresses", thousand, srrdKillMany, nil},
	{"power-off-1000-signed", "the same with signatures: require", thousandSigned, powerOffMany(1000), powerOn},
	{"lan-planned-move", "on a plain LAN: operator moves the service", otherNetwork, nil, nil},
	{"lan-power-off", "on a plain LAN: its node loses power", otherNetwork, nil, nil},
	{"lan-power-off-100", "the same with 100 services", otherNetwork, nil, nil},
	{"ospf6-power-off", "an IPv6 host route through ospf6d: its node loses power", otherNetwork, nil, nil},
	{"bgp-planned-move", "host routes through bgpd: operator moves the service", otherNetwork, nil, nil},
	{"bgp-power-off", "host routes through bgpd: its node loses power", otherNetwork, nil, nil},
	{"bgp-power-off-ipv6", "the same, asked by IPv6", otherNetwork, nil, nil},
	{"wide-power-off", "across three areas and thirty routers: its node loses power", wide, powerOffWide(oneNode), powerOn},
	{"wide-site-off", "the same, but its whole site loses power", wide, powerOffWide(wholeSite), powerOn},
	{"floor-wide-power-off", "wide-power-off without any daemon", floorWide, floorPowerOffWide, powerOn},
	{"floor-lan-power-off", "on a plain LAN without any daemon: three heartbeats and one ARP", floorLAN, nil, nil},
	{"floor-power-off", "power off without any daemon: detection and routing alone", floor, floorPowerOff(1), powerOn},
	{"floor-power-off-100", "the same with 100 addresses", floor, floorPowerOff(100), powerOn},
	{"floor-power-off-1000", "the same with 1,000 addresses", floor, floorPowerOff(1000), powerOn},
	{"floor-service-crash", "kill -9 of a process that its parent starts again at once", floor, floorCrash, nil},
	{"floor-service-crash-busy", "the same while another program keeps a processor busy", floor, busy(floorCrash), nil},
	{"floor-link-down", "one of two links down, and the host's own address is asked", floor, floorLinkDown, linkUp},
	{"floor-link-down-external", "the same with an address that is announced again at once", floor, floorLinkDownExternal, linkUp},
	{"floor-router-off", "the router in use off, and the host's own address is asked", floor, floorRouterOff, routersOn},
	{"keepalived-power-off", "the same with keepalived, on one LAN", keepalived, nil, nil},
	{"pacemaker-power-off", "the same with Pacemaker, on one LAN", pacemaker, nil, nil},
}

func plannedMove(ctx context.Context, e *env) (trial.Trial, error) {
	from, err := e.holder(ctx, "vip")
	if err != nil {
		return trial.Trial{}, err
	}
	e.awaitHold()
	to := other(from)
	return trial.Trial{
		ICMP:   []netip.Addr{vip},
		Fault:  func(ctx context.Context) error { return e.cluster.Move(ctx, "vip", to) },
		Done:   func(ctx context.Context) error { return e.awaitOn(ctx, "vip", to) },
		Window: 500 * time.Millisecond,
	}, nil
}

// plannedMoveServer moves a service that has to stop before it starts on the next node.
func plannedMoveServer(ctx context.Context, e *env) (trial.Trial, error) {
	from, err := e.holder(ctx, "echo")
	if err != nil {
		return trial.Trial{}, err
	}
	e.awaitHold()
	to := other(from)
	return trial.Trial{
		UDP:    netip.AddrPortFrom(web, echo.UDPPort),
		Fault:  func(ctx context.Context) error { return e.cluster.Move(ctx, "echo", to) },
		Done:   func(ctx context.Context) error { return e.awaitOn(ctx, "echo", to) },
		Window: 500 * time.Millisecond,
	}, nil
}

// powerOffServer probes the server as often as powerOff probes the bare address, which HTTP cannot.
func powerOffServer(ctx context.Context, e *env) (trial.Trial, error) {
	host, err := e.holder(ctx, "echo")
	if err != nil {
		return trial.Trial{}, err
	}
	return trial.Trial{
		UDP:   netip.AddrPortFrom(web, echo.UDPPort),
		Fault: func(context.Context) error { return e.lab.Unplug(host) },
		Done:  func(ctx context.Context) error { return e.awaitOn(ctx, "echo", other(host)) },
	}, nil
}

func serviceCrash(ctx context.Context, e *env) (trial.Trial, error) {
	host, err := e.holder(ctx, "echo")
	if err != nil {
		return trial.Trial{}, err
	}
	time.Sleep(1500 * time.Millisecond) // restarts are counted over 1 s
	return trial.Trial{
		UDP: netip.AddrPortFrom(web, echo.UDPPort), HTTP: netip.AddrPortFrom(web, echo.HTTPPort),
		Fault:  func(context.Context) error { return e.signalEcho(host, syscall.SIGKILL) },
		Window: time.Second,
	}, nil
}

// busy runs a CPU-bound program during a trial.
func busy(prepare func(context.Context, *env) (trial.Trial, error)) func(context.Context, *env) (trial.Trial, error) {
	return func(ctx context.Context, e *env) (trial.Trial, error) {
		hog, err := e.lab.Start("n1", "hog", "sh", "-c", "while :; do :; done")
		if err != nil {
			return trial.Trial{}, err
		}
		e.deferUndo(func() error { return hog.Signal(syscall.SIGKILL) })
		return prepare(ctx, e)
	}
}

func powerOff(service string) func(ctx context.Context, e *env) (trial.Trial, error) {
	return func(ctx context.Context, e *env) (trial.Trial, error) {
		host, err := e.holder(ctx, service)
		if err != nil {
			return trial.Trial{}, err
		}
		if err := e.moveTo(ctx, "echo", host); err != nil {
			return trial.Trial{}, err
		}
		declared, err := watchUnreachable(ctx, e.lab, other(host), host)
		if err != nil {
			return trial.Trial{}, err
		}
		e.deferUndo(func() error { declared.close(); return nil })
		return trial.Trial{
			ICMP: []netip.Addr{vip}, HTTP: netip.AddrPortFrom(web, echo.HTTPPort),
			Fault: func(context.Context) error { return e.lab.Unplug(host) },
			Done:  func(ctx context.Context) error { return e.awaitOn(ctx, service, other(host)) },
			Known: declared.at,
		}, nil
	}
}

// awaitHold waits out the hold time after a withdrawal, which cannot be observed from outside. Only FRR's default
// timers have one.
func (e *env) awaitHold() {
	if e.lab.Timers().Default {
		time.Sleep(1500 * time.Millisecond)
	}
}

// moveTo moves a service to a host if it is not there.
func (e *env) moveTo(ctx context.Context, service, host string) error {
	at, err := e.holder(ctx, service)
	if err != nil || at == host {
		return err
	}
	if err := e.cluster.MoveAndWait(ctx, service, service, host); err != nil {
		return err
	}
	e.awaitHold()
	return e.settle(ctx)
}

func powerOn(_ context.Context, e *env) error {
	for _, n := range e.lab.Topology().Nodes {
		if e.lab.Off(n.Name) {
			if err := e.lab.PowerOn(n.Name); err != nil {
				return err
			}
		}
	}
	return nil
}

// forgetFlushed makes every ospfd drop the LSAs of the last trial, if there are enough addresses to matter. Otherwise
// ospfd keeps them for a minute, and scans them for each new LSA.
func (e *env) forgetFlushed(ctx context.Context, addresses int) error {
	if addresses < 1000 {
		return nil
	}
	for _, line := range []string{"ospf maxage-delay 1", "no ospf maxage-delay"} {
		for _, n := range e.lab.Topology().Nodes {
			if _, err := e.lab.Vtysh(ctx, n.Name, "configure terminal", "router ospf", line); err != nil {
				return err
			}
		}
		if err := poll.Sleep(ctx, 3*time.Second); err != nil {
			return err
		}
	}
	return nil
}

func powerOffMany(n int) func(ctx context.Context, e *env) (trial.Trial, error) {
	return func(ctx context.Context, e *env) (trial.Trial, error) {
		host, err := e.consolidate(ctx)
		if err == nil {
			err = e.forgetFlushed(ctx, n)
		}
		if err != nil {
			return trial.Trial{}, err
		}
		return trial.Trial{
			ICMP:  manyAddresses(n),
			Fault: func(context.Context) error { return e.lab.Unplug(host) },
			// Polling srrd for 1,000 services would slow it down.
			Window: time.Second,
		}, nil
	}
}

// usedLink is the link of n1 over which the client reaches an address there now.
func usedLink(e *env, to netip.Addr) (*lab.Link, error) {
	n, err := e.lab.Topology().Node("n1")
	if err != nil {
		return nil, err
	}
	via, err := e.lab.NextHop("r1", to, e.lab.Topology().Client().Links[0].Addr.Addr(), "client")
	if err != nil {
		return nil, err
	}
	for i := range n.Links {
		if n.Links[i].Addr.Addr() == via {
			return &n.Links[i], nil
		}
	}
	return nil, errors.New("find link of n1 in use: r1 uses none")
}

// undamped is how long after a topology change srrd's damping has decayed enough that it re-announces its addresses
// after the next one.
const undamped = 12 * time.Second

func linkDown(ctx context.Context, e *env) (trial.Trial, error) {
	if err := poll.Sleep(ctx, undamped); err != nil {
		return trial.Trial{}, err
	}
	// n1 is preferred, but preempts only after it has been back for 5 s.
	if err := e.cluster.WaitOn(ctx, "dual", "n1"); err != nil {
		return trial.Trial{}, err
	}
	return e.linkDown(dual), nil
}

// linkDown takes down the link of n1 over which the client reaches an address there.
func (e *env) linkDown(to netip.Addr) trial.Trial {
	return trial.Trial{
		ICMP:     []netip.Addr{to},
		Interval: 500 * time.Microsecond, // the whole gap lasts only three or four default intervals
		Fault: func(context.Context) error {
			link, err := usedLink(e, to)
			if err != nil {
				return err
			}
			return e.lab.SetLink("n1", link.Name, false)
		},
		Window: 2*time.Second + e.lab.Timers().Detect,
	}
}

// linkUp waits until r1 and r2 are neighbors again on both links, and n2 on one.
func linkUp(ctx context.Context, e *env) error {
	for _, link := range []string{"eth0", "eth1"} {
		if err := e.lab.SetLink("n1", link, true); err != nil {
			return err
		}
	}
	return e.lab.WaitNeighbors(ctx, "n1", 5)
}

func routerOff(ctx context.Context, e *env) (trial.Trial, error) {
	return e.routerOff(vip), poll.Sleep(ctx, undamped)
}

// routerOff powers off the router through which the client reaches an address.
func (e *env) routerOff(to netip.Addr) trial.Trial {
	return trial.Trial{
		ICMP:   []netip.Addr{to},
		Fault:  func(context.Context) error { return e.lab.Unplug("r1") },
		Window: 2*time.Second + e.lab.Timers().Detect,
	}
}

// routersOn boots r1, and r2 after it, so that r1 is the designated router
// again.
func routersOn(ctx context.Context, e *env) error {
	if err := e.lab.PowerOn("r1"); err != nil {
		return err
	}
	if err := e.lab.WaitReady(ctx); err != nil {
		return err
	}
	if err := e.lab.PowerOff("r2"); err != nil {
		return err
	}
	if err := e.lab.WaitReady(ctx); err != nil {
		return err
	}
	time.Sleep(e.lab.Timers().Detect)
	return e.lab.PowerOn("r2")
}

func ospfdCrash(ctx context.Context, e *env) (trial.Trial, error) {
	host, err := e.holder(ctx, "vip")
	if err != nil {
		return trial.Trial{}, err
	}
	return trial.Trial{
		ICMP:  []netip.Addr{vip},
		Fault: func(context.Context) error { return e.lab.Signal(host, "ospfd", syscall.SIGKILL) },
		Done:  func(ctx context.Context) error { return e.cluster.WaitOn(ctx, "vip", other(host)) },
	}, nil
}

func ospfdStart(_ context.Context, e *env) error {
	for _, host := range []string{"n2", "n3"} {
		if _, runs := e.lab.Running(host, "ospfd"); !runs {
			if err := e.lab.Restart(host, "ospfd"); err != nil {
				return err
			}
		}
	}
	return nil
}

func srrdKill(ctx context.Context, e *env) (trial.Trial, error) {
	host, err := e.holder(ctx, "vip")
	if err != nil {
		return trial.Trial{}, err
	}
	return trial.Trial{
		ICMP:   []netip.Addr{vip},
		Fault:  func(context.Context) error { return e.lab.Signal(host, "srrd", syscall.SIGKILL) },
		Window: 8 * time.Second, // more than the lifetime of the address
	}, nil
}

func srrdKillMany(ctx context.Context, e *env) (trial.Trial, error) {
	host, err := e.consolidate(ctx)
	if err != nil {
		return trial.Trial{}, err
	}
	return trial.Trial{
		ICMP:   manyAddresses(1000),
		Fault:  func(context.Context) error { return e.lab.Signal(host, "srrd", syscall.SIGKILL) },
		Window: 8 * time.Second,
	}, nil
}

// unwatched is how long after its own start srrd treats a silent node as detached (docs/internals/decisions/holds.md).
const unwatched = 7 * time.Second

// srrdEnd kills srrd, without a restart.
func srrdEnd(ctx context.Context, e *env) (trial.Trial, error) {
	if err := poll.Sleep(ctx, unwatched); err != nil {
		return trial.Trial{}, err
	}
	host, err := e.holder(ctx, "vip")
	if err != nil {
		return trial.Trial{}, err
	}
	if err := e.lab.Signal(host, "supervisor", syscall.SIGKILL); err != nil {
		return trial.Trial{}, err
	}
	return trial.Trial{
		ICMP:  []netip.Addr{vip},
		Fault: func(context.Context) error { return e.lab.Signal(host, "srrd", syscall.SIGKILL) },
		Done:  func(ctx context.Context) error { return e.cluster.WaitOn(ctx, "vip", other(host)) },
	}, nil
}

func srrdStart(_ context.Context, e *env) error {
	for _, host := range []string{"n2", "n3"} {
		if _, runs := e.lab.DaemonProcess(host); !runs {
			if err := e.lab.Restart(host, "srrd"); err != nil {
				return err
			}
		}
	}
	return nil
}
