// Package switchover replaces a running keepalived with a running srrd, on one node.
//
// keepalived is frozen, srrd reloads and adopts the addresses where they are, and keepalived is killed.
// A keepalived that ends by itself would remove the addresses and notify STOP. Until the reload has
// succeeded, every error leaves keepalived running and the configuration as it was.
package switchover

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"srr/internal/api"
	"srr/internal/api/client"
	"srr/internal/base/subnet"
	"srr/internal/config"
)

// Options of a switch-over.
type Options struct {
	Config  string // path of srr.yaml
	From    string // this node's directory from `srrd import`; "": its files are already installed
	PIDFile string // of keepalived
	Force   bool   // continue despite the risks that Run finds
	Prober  config.Prober
	Out     io.Writer
}

// requestLimit bounds a request to srrd.
const requestLimit = 20 * time.Second

// Run switches this node over.
func Run(ctx context.Context, o Options) error {
	k, err := findKeepalived(o.PIDFile)
	if err != nil {
		return err
	}
	installed, err := install(o.From, filepath.Dir(o.Config))
	var c *config.Config
	var held []Holding
	if err == nil {
		c, held, err = o.handOver(ctx, k)
	}
	if err != nil {
		for _, file := range installed {
			err = errors.Join(err, os.Remove(file))
		}
		return fmt.Errorf("%w\nnothing was changed, and keepalived still runs", err)
	}
	err = errors.Join(k.kill(), removeRoutes(held))
	report(o.Out, c, held)
	for _, change := range slices.Concat(changedMACs(held), k.risks()) {
		fmt.Fprintln(o.Out, change)
	}
	if k.unit == "" {
		fmt.Fprintln(o.Out, "keepalived had no systemd unit of its own: make sure that nothing starts it again, including at the next boot.")
	}
	if err != nil {
		return fmt.Errorf("srrd has taken over, but one step failed: %w", err)
	}
	return nil
}

// handOver makes srrd load the services. After success keepalived is frozen.
func (o *Options) handOver(ctx context.Context, k *keepalived) (*config.Config, []Holding, error) {
	c, held, err := o.load()
	if err != nil {
		return nil, nil, err
	}
	srrd := client.New(filepath.Join(c.Paths.Run, "srrd.sock"))
	defer srrd.Close()
	limited, cancel := context.WithTimeout(ctx, requestLimit)
	defer cancel()
	s, err := srrd.Snapshot(limited)
	if err != nil {
		return nil, nil, fmt.Errorf("srrd must be running alongside keepalived, still without these services: %w", err)
	}
	if err := adoptable(c, held, &s); err != nil {
		return nil, nil, err
	}
	if risks := slices.Concat(k.risks(), unreached(c, &s), outOfOrder(c, held, &s), unusable(ctx, c)); len(risks) > 0 && !o.Force {
		return nil, nil, fmt.Errorf("%s\n--force switches over anyway", strings.Join(risks, "\n"))
	}
	if err = k.unit.override(); err == nil {
		err = k.signal(syscall.SIGSTOP)
	}
	if err == nil {
		err = removeIdleVMACs()
	}
	if err == nil {
		err = reload(ctx, srrd, c.Paths.Run)
	}
	if err != nil {
		return nil, nil, errors.Join(err, k.signal(syscall.SIGCONT), k.unit.restore())
	}
	return c, held, nil
}

// load loads the configuration, and tolerates one kind of problem: an address that keepalived holds.
func (o *Options) load() (*config.Config, []Holding, error) {
	c, err := config.Load(context.Background(), o.Config, config.Source{Prober: o.Prober, AtStart: true})
	if err != nil {
		return nil, nil, fmt.Errorf("load %s:\n%w", o.Config, err)
	}
	host, err := subnet.Read()
	if err != nil {
		return nil, nil, err
	}
	held, problems := Held(c, host), c.Unvalidated
	for _, h := range held {
		for _, a := range h.Addresses {
			_, conflict := subnet.Find(netip.PrefixFrom(a.Addr, a.Addr.BitLen()), "", host)
			problems = slices.DeleteFunc(problems, func(p config.Problem) bool { return conflict != nil && p.Message == conflict.Error() })
		}
	}
	if len(problems) > 0 {
		return nil, nil, fmt.Errorf("load %s:\n%w", o.Config, problems)
	}
	if len(c.Services) == 0 {
		return nil, nil, fmt.Errorf("%s has no services: name the directory that was imported for this node, or define the services in conf.d", o.Config)
	}
	return c, held, nil
}

// reload is not interrupted by a signal: its outcome decides whether keepalived resumes.
func reload(ctx context.Context, srrd *client.Client, runDir string) error {
	lock, err := os.OpenFile(filepath.Join(runDir, lockName), os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return err
	}
	defer lock.Close()
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX); err != nil {
		return fmt.Errorf("lock %s: %w", lock.Name(), err)
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), requestLimit)
	defer cancel()
	_, err = srrd.Do(ctx, api.Request{Verb: api.ReloadConfig})
	if refusal, ok := errors.AsType[*api.Refusal](err); ok {
		return fmt.Errorf("reload srrd: %s", strings.Join(append([]string{refusal.Text}, refusal.List...), "\n"))
	}
	return err
}

// lockName is a file in srrd's run directory. A lock on it requests the adoption of addresses: unlike a
// field of the API it needs root on this host, and unlike a plain file it ends with the command.
const lockName = "switch-over.lock"

// InProgress reports whether a reload is that of a switch-over.
func InProgress(runDir string) bool {
	lock, err := os.Open(filepath.Join(runDir, lockName))
	if err != nil {
		return false
	}
	defer lock.Close()
	return errors.Is(syscall.Flock(int(lock.Fd()), syscall.LOCK_SH|syscall.LOCK_NB), syscall.EWOULDBLOCK)
}

func report(w io.Writer, c *config.Config, held []Holding) {
	for i := range c.Services {
		s, role := &c.Services[i], "standby"
		if slices.ContainsFunc(held, func(h Holding) bool { return h.Service == s }) {
			role = "master; srrd has taken it over from keepalived"
		}
		fmt.Fprintf(w, "%s: %s\n", s.Name, role)
	}
	if len(held) < len(c.Services) {
		fmt.Fprintln(w, "Until the master has switched over, srrctl status reports that another host answers for its addresses.")
	}
}
