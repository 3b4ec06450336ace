// Package guest runs nodes of a lab as machines of their own: a real kernel of Debian on an
// emulated processor, with FRR, srrd and Apache. It is for what only a kernel shows, such as block
// devices and file systems, and for disks that forget at a loss of power what was not flushed.
//
// A guest boots from an archive in its memory. Its first disk, /dev/vda, has what survives: the
// configuration and the state of srrd. Processors are emulated, 10 to 20 times slower than real
// ones, so nothing here may depend on speed.
//
// [Debian] makes guests of another kind: a complete system with systemd on /dev/vda.
package guest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math"
	"math/rand/v2"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"srr/internal/api"
	"srr/internal/api/client"
	"srr/internal/mirror/nbd"
	"srr/lab"
	"srr/lab/poll"
)

// Guest is one machine.
type Guest struct {
	Name string
	// Disks are /dev/vda, /dev/vdb and so on.
	Disks []*Disk

	platform
	files    string // what `make guests` has left
	lab      *lab.Lab
	node     *lab.Node
	emulator lab.Process
	rand     *rand.Rand  // says what disks forget
	line     http.Client // to its agent
	booted   atomic.Bool // its agent has answered, and it is not going down
	servers  []*nbd.Server
	unplug   func() // ends what serves the disks
}

// bootWait is how long a kernel may take until it answers: three seconds, on a machine that does
// nothing else.
const bootWait = 5 * time.Minute

// maxClockOffset is more than the clock of a guest differs from this one after a boot, unless it has another pace.
const maxClockOffset = 5 * time.Second

// PowerOn boots a guest and waits until it answers. A kernel that has to wait for a processor while it
// measures the pace of its clock may get that wrong by a factor of five, and then no timer is of any use:
// such a guest is booted again.
func (g *Guest) PowerOn(ctx context.Context) error {
	for tries := 1; ; tries++ {
		if err := g.boot(ctx); err != nil {
			return err
		}
		ahead, err := g.ClockOffset(ctx)
		if err != nil || ahead.Abs() < maxClockOffset {
			return err
		}
		if tries == 3 {
			return fmt.Errorf("boot %s: its clock is wrong by %v: this machine is too busy", g.Name, ahead.Round(time.Second))
		}
		if err := g.PowerOff(); err != nil {
			return err
		}
	}
}

func (g *Guest) boot(ctx context.Context) error {
	if err := g.serveDisks(); err != nil {
		return fmt.Errorf("power on %s: %w", g.Name, err)
	}
	p, err := g.lab.StartGuest(g.Name, g.command()...)
	if err != nil {
		return err
	}
	g.emulator = p
	ctx, cancel := context.WithTimeout(ctx, bootWait)
	defer cancel()
	for {
		// The first question waits for the agent, unless the emulator is not there yet.
		_, err := g.Run(ctx, "true")
		if err == nil {
			g.booted.Store(true)
			return nil
		}
		select {
		case <-ctx.Done():
		case <-time.After(20 * time.Millisecond):
			if p.Alive() {
				continue
			}
		}
		return fmt.Errorf("boot %s: %w; see %s", g.Name, err, g.Console())
	}
}

// PowerOff takes its power from a guest, in the middle of whatever it does.
func (g *Guest) PowerOff() error {
	if err := g.lab.PowerOff(g.Name); err != nil {
		return err
	}
	g.booted.Store(false)
	g.line.CloseIdleConnections()
	g.unplug()
	for _, d := range g.Disks {
		d.Cut(g.rand)
	}
	return nil
}

// AwaitReboot waits until a guest that was told to reboot has shut down, and boots it.
func (g *Guest) AwaitReboot(ctx context.Context) error {
	g.booted.Store(false)
	p := poll.Policy{Interval: 50 * time.Millisecond}
	if err := p.WaitTrue(ctx, g.Name+" to shut down", func() bool { return !g.emulator.Alive() }); err != nil {
		return err
	}
	if err := g.PowerOff(); err != nil {
		return err
	}
	return g.PowerOn(ctx)
}

// serveDisks serves the disks to the emulator that is about to start.
func (g *Guest) serveDisks() error {
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	g.unplug = func() { cancel(); running.Wait() }
	for i, server := range g.servers {
		l, err := listen(g.diskSocket(i))
		if err != nil {
			g.unplug()
			return err
		}
		running.Go(func() { _ = server.Listen(ctx, l, "", slog.New(slog.DiscardHandler)) })
	}
	return nil
}

// Pause stops a guest as a whole, its clock included: it does not know of it.
func (g *Guest) Pause() error { return g.sendQMP("stop") }

// Continue lets a paused guest go on.
func (g *Guest) Continue() error { return g.sendQMP("cont") }

func (g *Guest) sendQMP(command string) error {
	if err := qmp(g.socket("qmp"), command); err != nil {
		return fmt.Errorf("tell the emulator of %s to %s: %w", g.Name, command, err)
	}
	return nil
}

// Run runs a command in a guest, and returns what it writes to its standard output.
func (g *Guest) Run(ctx context.Context, argv ...string) (string, error) {
	return g.RunWith(ctx, nil, argv...)
}

// RunWith does so with an input.
func (g *Guest) RunWith(ctx context.Context, input io.Reader, argv ...string) (string, error) {
	question := "http://guest/run?" + url.Values{"arg": argv}.Encode()
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, question, input)
	if err != nil {
		return "", err
	}
	answer, err := g.line.Do(req)
	if err != nil {
		return "", fmt.Errorf("run %s on %s: %w", argv[0], g.Name, errors.Unwrap(err))
	}
	defer answer.Body.Close()
	out, err := io.ReadAll(answer.Body)
	if err == nil && answer.StatusCode != http.StatusOK {
		err = errors.New(strings.TrimSpace(string(out)))
	}
	if err != nil {
		return "", fmt.Errorf("run %s on %s: %w", strings.Join(argv, " "), g.Name, err)
	}
	return string(out), nil
}

// Snapshot asks srrd on a guest, which is much cheaper than running srrctl there. It fails during a boot:
// the line to the agent takes one connection, and a second caller could open another.
func (g *Guest) Snapshot(ctx context.Context) (api.Snapshot, error) {
	if !g.booted.Load() {
		return api.Snapshot{}, fmt.Errorf("ask srrd on %s: it has not booted", g.Name)
	}
	return client.Over(toAgent{g.line.Transport}).Snapshot(ctx)
}

// toAgent gives each request the host name of the agent, because the transport has a connection for each name.
type toAgent struct{ http.RoundTripper }

func (t toAgent) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.URL.Host = "guest"
	return t.RoundTripper.RoundTrip(r)
}

// ClockOffset is by how much the clock of a guest is ahead of this one at least. It may be more by the
// time that an answer takes, so the fastest of several counts.
func (g *Guest) ClockOffset(ctx context.Context) (time.Duration, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://guest/time", nil)
	if err != nil {
		return 0, err
	}
	ahead := time.Duration(math.MinInt64)
	for range 5 {
		var nanoseconds int64
		answer, err := g.line.Do(req)
		if err == nil {
			_, err = fmt.Fscan(answer.Body, &nanoseconds)
			answer.Body.Close()
		}
		if err != nil {
			return 0, fmt.Errorf("read the clock of %s: %w", g.Name, err)
		}
		ahead = max(ahead, time.Until(time.Unix(0, nanoseconds)))
	}
	return ahead, nil
}

// ReadFile reads a file of a guest.
func (g *Guest) ReadFile(ctx context.Context, name string) (string, error) {
	return g.Run(ctx, "cat", name)
}

// socket is a file by which this process and the emulator talk.
func (g *Guest) socket(name string) string { return g.lab.Path(g.Name, "run", name) }
func (g *Guest) diskSocket(i int) string   { return g.socket(fmt.Sprintf("disk%d", i)) }

// Console is the file with what the guest's kernel and daemons have written.
func (g *Guest) Console() string { return g.lab.Path(g.Name, "log", "console.log") }

// transport speaks HTTP/2 with the agent.
func (g *Guest) transport() *http.Transport {
	t := &http.Transport{Protocols: new(http.Protocols), DisableCompression: true}
	t.Protocols.SetUnencryptedHTTP2(true)
	t.DialContext = func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "unix", g.socket("agent"))
	}
	return t
}
