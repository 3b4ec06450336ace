package hooks

import (
	"context"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"srr/internal/base/cgroup"
	"srr/internal/base/safepath"
)

// headStart is how long the hooks of one state may run before those of the next one begin. keepalived
// stays in BACKUP for three advertisements, so that "stop haproxy" has ended before "start haproxy"
// begins; srrd may pass through it in a millisecond.
const headStart = 3 * time.Second

// checkTimeout bounds the check of a program file, whose disk may hang.
const checkTimeout = 3 * time.Second

// Notice is one change of state.
type Notice struct {
	Service    string
	State      State
	Preference int
	Commands   [][]string // with their placeholders
	Env        []string
}

// Runner starts hooks, for each service in the order of its states. It never kills one.
type Runner struct {
	// Dir remembers the last state of each service for the next srrd.
	Dir string
	// Boot identifies this boot; states recorded in another boot are ignored.
	Boot string
	// Groups gives hooks a control group beside that of the service's own processes; nil: they stay in srrd's.
	Groups *cgroup.Root
	Start  Starter
	Log    *slog.Logger

	once    sync.Once
	closing chan struct{}
	last    map[string]*turn
}

// turn tracks the hooks of one notice.
type turn struct {
	started chan struct{} // all of them were started
	over    chan struct{} // they have ended, or had their head start
}

func (r *Runner) init() {
	r.once.Do(func() { r.closing, r.last = make(chan struct{}), map[string]*turn{} })
}

// LastState returns the last state notified for a service in this boot.
func (r *Runner) LastState(service string) State {
	text, _ := os.ReadFile(filepath.Join(r.Dir, service))
	if boot, state, _ := strings.Cut(string(text), " "); boot == r.Boot {
		return State(state)
	}
	return None
}

// Notify queues the hooks and returns at once. It and Close must be called from one goroutine.
func (r *Runner) Notify(n Notice) {
	r.init()
	before, t := r.last[n.Service], &turn{make(chan struct{}), make(chan struct{})}
	r.last[n.Service] = t
	go func() {
		defer close(t.over)
		if before != nil {
			<-before.started
			select {
			case <-before.over:
			case <-r.closing:
			}
		}
		ended := r.startAll(n)
		r.Remember(n.Service, n.State)
		close(t.started)
		select {
		case <-ended:
		case <-time.After(headStart):
		}
	}()
}

// Close starts the hooks that are still queued.
func (r *Runner) Close(ctx context.Context) error {
	r.init()
	close(r.closing)
	for _, t := range r.last {
		select {
		case <-t.started:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// Remember records a state as notified, without running a hook.
func (r *Runner) Remember(service string, state State) {
	err := os.MkdirAll(r.Dir, 0o700)
	if err == nil {
		err = os.WriteFile(filepath.Join(r.Dir, service), []byte(r.Boot+" "+string(state)), 0o600)
	}
	if err != nil {
		r.Log.Warn("the state of hooks was not saved: the next srrd runs them again", "service", service, "err", err)
	}
}

func (r *Runner) startAll(n Notice) (ended chan struct{}) {
	var running sync.WaitGroup
	for _, command := range n.Commands {
		log := r.Log.With("service", n.Service, "to", n.State, "path", command[0])
		wait, err := r.Start(r.Groups, n, command)
		if err != nil {
			log.Error("a hook could not be started", "err", err)
			continue
		}
		log.Info("a hook was started")
		running.Go(func() {
			if err := wait(); err != nil {
				log.Warn("a hook failed", "err", err)
			}
		})
	}
	ended = make(chan struct{})
	go func() {
		running.Wait()
		close(ended)
	}()
	return ended
}

// Starter starts one command of a notice, and returns a function that waits for its exit.
type Starter func(groups *cgroup.Root, n Notice, command []string) (wait func() error, err error)

// Start is the Starter of this host.
func Start(groups *cgroup.Root, n Notice, command []string) (wait func() error, err error) {
	if err := safepath.NewChecker(safepath.Program, command[0]).Check(context.Background(), checkTimeout); err != nil {
		return nil, err
	}
	if groups != nil {
		cmd := n.process(command)
		if groups.Group(n.Service, "hooks").Start(cmd) == nil {
			return cmd.Wait, nil
		}
	}
	cmd := n.process(command) // systemd makes no scope while the host shuts down
	return cmd.Wait, cgroup.Start(cmd)
}

// process has /dev/null for its streams, as with keepalived: it may outlive any reader.
func (n *Notice) process(command []string) *exec.Cmd {
	state := strings.ToUpper(string(n.State))
	argv := slices.Clone(command)
	for i, word := range argv {
		switch word {
		case "{state}":
			argv[i] = state
		case "{preference}":
			argv[i] = strconv.Itoa(n.Preference)
		}
	}
	return &exec.Cmd{
		Path: argv[0], Args: argv, Dir: "/", Env: slices.Concat(n.Env, []string{"SRR_SERVICE=" + n.Service, "SRR_STATE=" + state}),
		SysProcAttr: &syscall.SysProcAttr{Setsid: true},
	}
}
