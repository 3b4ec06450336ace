package bench

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"os"
	"strconv"
	"strings"
	"time"

	"srr/lab"
	"srr/lab/demo/install"
	"srr/lab/poll"
	"srr/lab/trial"
)

// peerAddr is the address that keepalived and Pacemaker move on LAN A.
var peerAddr = netip.MustParseAddr("10.71.1.100")

// adverts are keepalived's intervals, in seconds. 0.05 is the fastest that is
// usual.
var adverts = []float64{1, 0.1, 0.05}

func keepalivedConfig(node string, advert float64) string {
	state, priority, version := "BACKUP", 100, "vrrp_version 2"
	if node == "n2" {
		state, priority = "MASTER", 150
	}
	if advert < 1 {
		version = "vrrp_version 3"
	}
	return fmt.Sprintf(`global_defs {
  router_id %s
  %s
  vrrp_garp_master_repeat 5
  vrrp_garp_master_refresh 0
  enable_script_security
  script_user root
}
vrrp_instance V1 {
  state %s
  interface eth0
  virtual_router_id 51
  priority %d
  advert_int %s
  virtual_ipaddress { %s/24 }
}
`, node, version, state, priority, strconv.FormatFloat(advert, 'f', -1, 64), peerAddr)
}

// runKeepalived measures the loss of keepalived's master, n2, in the topology of the other cases; the routers' timers
// do not matter.
func (r *runner) runKeepalived(ctx context.Context, c testCase) error {
	if err := install.Packages(ctx, r.o.Log, "keepalived"); err != nil {
		return err
	}
	for _, advert := range adverts {
		timers := "advert " + strconv.FormatFloat(advert, 'f', -1, 64) + " s"
		if r.measured(c.name, timers) {
			continue
		}
		if err := r.keepalivedAt(ctx, c.name, timers, advert); err != nil {
			return err
		}
	}
	return nil
}

func (r *runner) keepalivedAt(ctx context.Context, name, timers string, advert float64) error {
	l, err := lab.Up(ctx, lab.Options{Topology: "two", Timers: "hello"})
	if err != nil {
		return err
	}
	err = l.WaitReady(ctx)
	for _, node := range []string{"n1", "n2"} {
		if err == nil {
			err = startKeepalived(l, node, advert)
		}
	}
	if err == nil {
		err = r.repeat(name, timers, "vrrp", func() (trial.Sample, error) { return keepalivedTrial(ctx, l, advert) })
	}
	return errors.Join(err, l.Close())
}

func startKeepalived(l *lab.Lab, node string, advert float64) error {
	path := l.Path(node, "keepalived.conf")
	if err := os.WriteFile(path, []byte(keepalivedConfig(node, advert)), 0o644); err != nil {
		return fmt.Errorf("configure keepalived: %w", err)
	}
	_, err := l.Start(node, "keepalived", "keepalived", "-n", "-l", "-D", "-P", "-f", path,
		"-p", "/run/keepalived.pid", "-r", "/run/keepalived-vrrp.pid")
	return err
}

// keepalivedTrial power-cycles n2 once.
func keepalivedTrial(ctx context.Context, l *lab.Lab, advert float64) (trial.Sample, error) {
	if err := waitOwner(ctx, l, "n2", "n1"); err != nil {
		return trial.Sample{}, err
	}
	// State that the routers learned at the last return would distort the next measurement.
	for _, router := range []string{"r1", "r2"} {
		if _, err := l.Exec(ctx, router, "ip", "neigh", "flush", "all"); err != nil {
			return trial.Sample{}, err
		}
	}
	t := trial.Trial{
		ICMP:   []netip.Addr{peerAddr},
		Fault:  func(context.Context) error { return l.Unplug("n2") },
		Window: 500*time.Millisecond + time.Duration(4*advert*float64(time.Second)),
	}
	time.Sleep(time.Second + rand.N(time.Second)) // a random phase of the adverts
	out, err := t.Run(ctx, l, time.Minute)
	if err != nil {
		return trial.Sample{}, err
	}
	if err := l.PowerOn("n2"); err != nil {
		return trial.Sample{}, err
	}
	if err := l.WaitReady(ctx); err != nil {
		return trial.Sample{}, err
	}
	return out["icmp"], startKeepalived(l, "n2", advert)
}

// waitOwner waits until one node has peerAddr and another does not.
func waitOwner(ctx context.Context, l *lab.Lab, owner, not string) error {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	has := func(node string) bool {
		out, err := l.Exec(ctx, node, "ip", "-o", "addr", "show", "dev", "eth0")
		return err == nil && strings.Contains(out, peerAddr.String()+"/")
	}
	p := poll.Policy{Interval: 100 * time.Millisecond}
	return p.WaitTrue(ctx, peerAddr.String()+" on "+owner, func() bool { return has(owner) && !has(not) })
}
