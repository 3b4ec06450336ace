package bench

import (
	"context"
	"fmt"
	"net/netip"
	"strconv"
	"syscall"
	"time"

	"srr/lab"
	"srr/lab/cluster"
	"srr/lab/poll"
)

// restart is the delay with which systemd restarts srrd: RestartSec=100ms.
const restart = 100 * time.Millisecond

// env is a lab with a cluster on it.
type env struct {
	lab     *lab.Lab
	cluster *cluster.Cluster // nil for a floor
	srrd    string
	limit   time.Duration // for one trial
	// The keys under which the results are stored.
	timers, medium string

	undo     []func() error // reverts the set-up of the current trial
	gathered bool           // see consolidate
}

// deferUndo registers a function to run at the end of the trial, before the repair.
func (e *env) deferUndo(undo func() error) { e.undo = append(e.undo, undo) }

// routerID is the address of one of the lab's hosts.
func (e *env) routerID(host string) netip.Addr {
	n, _ := e.lab.Topology().Node(host)
	return n.RouterID
}

// The services of the cluster that most cases use. Two hosts with one link
// each share vip and echo; dual is on n1, which has two links.
var (
	vip  = lab.ServiceAddr(0)
	web  = lab.ServiceAddr(1)
	dual = lab.ServiceAddr(2)
)

func (e *env) startMain() (err error) {
	pair := cluster.Equal("n2", "n3")
	e.cluster, err = cluster.Start(e.lab, cluster.Config{
		Binary: e.srrd, Restart: restart,
		Services: []cluster.Service{
			{Name: "vip", On: pair, Settings: []string{fmt.Sprintf("addresses: [%s]", vip)}},
			{Name: "echo", On: pair, Settings: []string{
				fmt.Sprintf("addresses: [%s]", web),
				fmt.Sprintf("run: [%q, %q]", e.lab.EchoProgram(), web),
				"restarts: {max: 100, within: 1s}",
			}},
			{Name: "dual", On: cluster.Preferences{"n1": 200, "n3": 100}, Settings: []string{fmt.Sprintf("addresses: [%s]", dual)}},
		},
	})
	return err
}

// startMany runs n services, which are addresses only, on two hosts.
func (e *env) startMany(c cluster.Config, n int) (err error) {
	c.Binary, c.Restart = e.srrd, restart
	for i := range n {
		c.Services = append(c.Services, cluster.Service{
			Name: "vip" + strconv.Itoa(i), On: cluster.Equal("n2", "n3"),
			Settings: []string{fmt.Sprintf("addresses: [%s]", lab.ServiceAddr(i))},
		})
	}
	e.cluster, err = cluster.Start(e.lab, c)
	return err
}

// consolidate returns the host that runs all services of startMany: the survivor of the last trial. Before the first
// trial both hosts share them, so the other host is powered off for a while.
func (e *env) consolidate(ctx context.Context) (string, error) {
	host, err := e.holder(ctx, "vip0")
	if err != nil || e.gathered {
		return host, err
	}
	if err := e.lab.PowerOff(other(host)); err != nil {
		return "", err
	}
	if err := e.cluster.Settled(ctx); err != nil {
		return "", err
	}
	if err := e.lab.PowerOn(other(host)); err != nil {
		return "", err
	}
	e.gathered = true
	return host, e.settle(ctx)
}

// settle waits until the network and the cluster have converged.
func (e *env) settle(ctx context.Context) error {
	if err := e.lab.WaitReady(ctx); err != nil || e.cluster == nil {
		return err
	}
	return e.cluster.Settled(ctx)
}

// awaitOn waits until a service runs on a host. It does not poll srrd for the time that this usually takes: requests
// would take CPU time from it, a cost that the floor does not have.
func (e *env) awaitOn(ctx context.Context, service, host string) error {
	if err := poll.Sleep(ctx, min(e.lab.Timers().Detect, time.Second)+100*time.Millisecond); err != nil {
		return err
	}
	return e.cluster.WaitOn(ctx, service, host)
}

// other is the host that takes over.
func other(host string) string {
	if host == "n2" {
		return "n3"
	}
	return "n2"
}

// holder returns the host that runs a service now.
func (e *env) holder(ctx context.Context, service string) (string, error) {
	host := e.cluster.Holder(ctx, service)
	if host == "" {
		return "", fmt.Errorf("find holder of %s: nobody runs it", service)
	}
	return host, nil
}

// signalEcho sends a signal to the echo server on a host.
func (e *env) signalEcho(host string, sig syscall.Signal) error {
	p, err := e.lab.FindProcess(host, e.lab.EchoProgram())
	if err != nil {
		return err
	}
	return p.Signal(sig)
}
