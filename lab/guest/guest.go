// Package guest runs nodes of a lab as virtual machines: a real Debian kernel on an emulated CPU, with FRR, srrd and
// Apache. It is for tests that need their own kernel, such as those of block devices and file systems, and for disks
// that lose unflushed writes at a power loss.
//
// A guest boots from an initramfs. Its first disk, /dev/vda, holds the persistent files: the configuration and the
// state of srrd. Emulated CPUs are 10 to 20 times slower than real ones, so nothing here may depend on speed.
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
	files    string // the directory that `make guests` has filled
	lab      *lab.Lab
	node     *lab.Node
	emulator lab.Process
	rand     *rand.Rand  // selects the writes that disks lose
	line     http.Client // to its agent
	booted   atomic.Bool // its agent has answered, and it is not going down
	servers  []*nbd.Server
	unplug   func() // stops the server of the disks
}

// bootWait limits the time until the agent responds. It takes three seconds on an idle machine.
const bootWait = 5 * time.Minute

// maxClockOffset bounds the offset of a guest's clock after a boot. A larger one means that the clock runs at a wrong
// rate.
const maxClockOffset = 5 * time.Second

// PowerOn boots a guest and waits until it responds. A kernel that waits for a CPU while it calibrates its clock may be
// off by a factor of five, which breaks all timers: such a guest is booted again.
func (g *Guest) PowerOn(ctx context.Context) error {
	for tries := 1; ; tries++ {
		if err := g.boot(ctx); err != nil || g.virtualTime {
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
		// The first request blocks until the agent is up, unless the emulator has not started yet.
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

// PowerOff cuts the power of a guest without warning.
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

// AwaitReset waits until a guest is reset, by its kernel or its watchdog, and leaves it powered off.
func (g *Guest) AwaitReset(ctx context.Context) error {
	g.booted.Store(false)
	p := poll.Policy{Interval: 50 * time.Millisecond}
	if err := p.WaitTrue(ctx, g.Name+" to shut down", func() bool { return !g.emulator.Alive() }); err != nil {
		return err
	}
	return g.PowerOff()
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

// Pause freezes a guest including its clock, so it does not notice the pause.
func (g *Guest) Pause() error { return g.sendQMP("stop") }

// Continue resumes a paused guest.
func (g *Guest) Continue() error { return g.sendQMP("cont") }

func (g *Guest) sendQMP(command string) error {
	if err := qmp(g.socket("qmp"), command); err != nil {
		return fmt.Errorf("tell the emulator of %s to %s: %w", g.Name, command, err)
	}
	return nil
}

// Run runs a command in a guest, and returns its standard output.
func (g *Guest) Run(ctx context.Context, argv ...string) (string, error) {
	return g.RunWith(ctx, nil, argv...)
}

// RunWith is Run with a standard input.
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

// Snapshot queries srrd on a guest, which is much cheaper than running srrctl there. It fails during a boot: the serial
// port carries one connection, and a second caller could open another.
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

// ClockOffset is a lower bound of how far a guest's clock is ahead of this one. The error is the response time, so the
// fastest of several requests counts.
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

// socket is the path of a socket between this process and the emulator.
func (g *Guest) socket(name string) string { return g.lab.Path(g.Name, "run", name) }
func (g *Guest) diskSocket(i int) string   { return g.socket(fmt.Sprintf("disk%d", i)) }

// Console is the file with the output of the guest's kernel and daemons.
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
