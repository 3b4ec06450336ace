//go:build linux

package cli

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"srr/internal/api"
	"srr/internal/api/client"
	"srr/internal/base/clock"
	"srr/internal/mirror/follower"
	"srr/internal/mirror/server"
)

func (f *followerCommands) start() *cobra.Command {
	var o follower.Setup
	var keep string
	cmd := &cobra.Command{
		Use: "start [TOKEN] --device DEVICE --history DIRECTORY", Short: "Begin to follow a disk",
		Long: `Prepares the device and the history, and enables and starts srr-follow@NAME. The token
comes from "srrctl mirror follower SERVICE" on the source. Without TOKEN, or with -, it is read from
standard input. Prefer that, because a command line is visible to all users of the host.

The device must be as large as those of the source, and empty. If it is a former replica of
the same disk, as for a failback, its content becomes a pinned point, and only the differences
are sent. The disk must then be stopped in the cluster of this host, whose replicas are set aside.

With an empty token, the command takes the device and the history of a former follower, on any
host. That copy has no source, and its points can be listed, opened and promoted.

For a follower that exists, the command takes a new token or, without --device, changes --keep
or the path of a history that was moved. The exit code is 5 if the follower runs, but receives nothing.`,
		Example: "  srrctl follow start --device /dev/vg0/db --history /srv/history\n  srrctl follow start --keep 7d\n" +
			"  srrctl follow start --device /dev/vg0/db --history /srv/history </dev/null",
		Args: args("[TOKEN]"),
		RunE: func(cmd *cobra.Command, given []string) (err error) {
			if keep != "" {
				o.Keep, err = parseSpan(keep)
				if err != nil || o.Keep < time.Minute {
					return f.usage(fmt.Errorf("--keep %s: want at least 1m, such as 24h or 7d", keep))
				}
			}
			if err := absolute(&o.Device, &o.Metadata, &o.History); err != nil {
				return err
			}
			if err := checkDevice(o.Device); err != nil {
				return f.usage(err)
			}
			o.Home = f.home
			o.Token, err = f.readFollowerToken(cmd.Context(), given, &o)
			if err != nil {
				return err
			}
			o.Name = f.home.Name // which that may have chosen
			o.Release = func(ctx context.Context, device string) error { return f.releaseDevice(ctx, device, o.Token) }
			return f.runSetup(cmd.Context(), &o)
		},
	}
	cmd.Flags().StringVar(&o.Device, "device", "", "block `DEVICE` or file for the copy")
	cmd.Flags().StringVar(&o.Metadata, "metadata", "", "`FILE` for external metadata, as the key mirror.metadata; needed for an adopted disk")
	cmd.Flags().StringVar(&o.History, "history", "", "`DIRECTORY` for the points, not on that device")
	cmd.Flags().StringVar(&keep, "keep", "", "how `LONG` points are kept (at first 24h)")
	cmd.Flags().BoolVar(&o.Overwrite, "overwrite", false, "replace any data on the device, or a history that is lost")
	cmd.Flags().BoolVar(&o.EndsTakeover, "yes", false, "confirm without a prompt that a token ends a takeover")
	return cmd
}

// checkDevice refuses a mistyped --device before the prompt for the token.
func checkDevice(path string) error {
	info, err := os.Stat(path)
	switch {
	case path == "":
	case errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("--device %s does not exist: name a block device, as lsblk lists them, or a file of that size", path)
	case err == nil && info.IsDir():
		return fmt.Errorf("--device %s is a directory: name a block device or a file; the directory for the points is --history", path)
	}
	return nil
}

// readFollowerToken returns nil for a change of an existing follower, which it chooses, and for a standalone copy.
func (f *followerCommands) readFollowerToken(ctx context.Context, given []string, o *follower.Setup) (*follower.Token, error) {
	if names, _ := follower.Names(f.home.Dir); len(given) == 0 && o.Device == "" && len(names) > 0 {
		return nil, f.choose()
	}
	mayStandAlone := len(given) == 0 && o.MayStandAlone()
	if mayStandAlone && f.InTerminal {
		fmt.Fprintln(f.Err, o.Device+" has a copy. To use its points without a source, enter no token.")
	}
	word, err := f.readOptionalToken(ctx, given, follower.TokenPrefix)
	switch {
	case err != nil:
		return nil, err
	case word == "" && mayStandAlone:
		return nil, nil
	case word == "":
		return nil, f.usage(fmt.Errorf("%w. Only the --device of a former follower, with its --history and any --metadata, needs none", follower.ErrNeedsToken))
	}
	token, err := follower.ParseToken(word)
	if err != nil {
		return nil, f.usage(err)
	}
	if token.IsForRestore {
		return nil, f.usage(errors.New("this token is for srrctl follow restore POINT. If this host has only the device and the history, " +
			"first repeat this command with an empty token"))
	}
	return token, nil
}

// connectTime is how long start waits for the first connection.
const connectTime = 15 * time.Second

func (f *followerCommands) runSetup(ctx context.Context, o *follower.Setup) error {
	err := o.Start(ctx)
	if errors.Is(err, follower.ErrEndsTakeover) {
		if err := f.agree(ctx, false, riskOfEndingTakeover()); err != nil {
			return err
		}
		o.EndsTakeover = true
		err = o.Start(ctx)
	}
	f.home = o.Home
	if _, failed := f.home.Load(); err != nil && failed == nil && f.usesSystemd() {
		_ = systemctl(ctx, "start", f.home.Unit()) // the previous settings still hold
	}
	if err != nil {
		return err
	}
	f.warnOfSetup()
	if !f.usesSystemd() {
		f.print.line(textf("start it: srrd %s %s --dir %s", follower.Command, f.home.Name, f.home.Dir))
		return nil
	}
	if err := errors.Join(systemctl(ctx, "enable", f.home.Unit()), systemctl(ctx, "restart", f.home.Unit())); err != nil {
		return fmt.Errorf("%w; everything else is done: see journalctl -u %s", err, f.home.Unit())
	}
	var s follower.Status
	isSettled := func() bool { return s.Primary != "" || s.Standalone && s.Problem != "" }
	for end := time.Now().Add(connectTime); !isSettled() && time.Now().Before(end) && clock.Pause(ctx, 200*time.Millisecond); {
		s, err = f.current(ctx)
	}
	if err != nil {
		return fmt.Errorf("%w; see journalctl -u %s", err, f.home.Unit())
	}
	if s.Primary == "" {
		return cmp.Or(f.report(&s, "enabled and started "+f.home.Unit()+", which receives nothing yet"+explained(s.Problem)), errDegraded)
	}
	return f.report(&s, fmt.Sprintf("enabled and started %s, which follows %s on %s; srrctl follow status shows the progress", f.home.Unit(), s.Service, s.Primary))
}

// warnOfSetup names what an operator may not have intended.
func (f *followerCommands) warnOfSetup() {
	if s, _ := f.home.Load(); s.Standalone {
		fmt.Fprintln(f.Err, "warning: without a token this copy has no source, and receives nothing; srrctl follow points lists its points")
		return
	}
	if room, size, err := f.home.HistoryRoom(); err == nil && room < size {
		fmt.Fprintf(f.Err, "warning: the history has room for %s, and the disk has %s. "+
			"A rewrite of the disk would fill it, and no points arrive while it is full\n", api.ByteSize(room), api.ByteSize(size))
	}
}

// usesSystemd reports whether the unit would find the follower's settings.
func (f *followerCommands) usesSystemd() bool {
	return systemdRuns() && f.home.Dir == follower.DefaultDir
}

func systemdRuns() bool {
	_, err := os.Stat("/run/systemd/system")
	return err == nil
}

func systemctl(ctx context.Context, verb, unit string) error {
	if out, err := exec.CommandContext(ctx, "systemctl", verb, unit).CombinedOutput(); err != nil {
		return fmt.Errorf("systemctl %s %s: %w: %s", verb, unit, err, bytes.TrimSpace(out))
	}
	return nil
}

// localDisk is the service of this host's cluster that has a device.
type localDisk struct {
	node string
	*api.Service
}

// findLocalDisk returns nil if this host has no cluster, or that does not have the device.
func (f *followerCommands) findLocalDisk(ctx context.Context, device string) (_ *localDisk, err error) {
	if f.client == nil {
		f.client, err = f.connect()
		if err != nil {
			return nil, err
		}
	}
	s, err := f.client.Snapshot(ctx)
	if _, isDown := errors.AsType[*client.Unreachable](err); isDown && !f.hasCluster() {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("ask the cluster of this host whether it uses %s: %w", device, err)
	}
	own, _ := os.Stat(device) // nil is no file's equal
	for i := range s.Services {
		if m := s.Services[i].Mirror; m != nil {
			if other, _ := os.Stat(m.Device); os.SameFile(own, other) {
				return &localDisk{node: s.Node, Service: &s.Services[i]}, nil
			}
		}
	}
	return nil, nil
}

// hasCluster reports whether a srrd is meant to run on this host.
func (f *followerCommands) hasCluster() bool {
	_, err := os.Stat(defaultMainFile)
	return err == nil || f.socketPath() != api.DefaultSocket
}

// releaseDevice implements follower.Setup.Release.
func (f *followerCommands) releaseDevice(ctx context.Context, device string, token *follower.Token) error {
	disk, err := f.findLocalDisk(ctx, device)
	if disk == nil {
		return err
	}
	if isSourceNode(token.Source, disk.node) {
		return &api.Refusal{
			Rule: "follow", Text: "the token is from this cluster, and " + device + " is one of the replicas that it would follow",
			Advice: "give the command on the follower, at the other site. For a failback, print the token at the site that runs the disk",
		}
	}
	reply, err := f.client.ChangeMirror(ctx, api.MirrorChange{Do: api.MirrorFollow, Service: disk.Name})
	if err == nil && f.format != formatJSON {
		f.print.line(text(reply.Text))
	}
	return err
}

// isSourceNode reports whether this host is a node of the source. Its name does not suffice, since two sites may use the same.
func isSourceNode(source *server.Source, name string) bool {
	own, _ := net.InterfaceAddrs() // without them, the daemon still refuses a disk that runs
	isOwn := func(at netip.AddrPort) bool {
		return slices.ContainsFunc(own, func(a net.Addr) bool {
			prefix, err := netip.ParsePrefix(a.String())
			return err == nil && prefix.Addr() == at.Addr().WithZone("")
		})
	}
	return slices.ContainsFunc(source.Nodes, func(n server.SourceNode) bool { return n.Name == name && slices.ContainsFunc(n.Addresses, isOwn) })
}

func (f *followerCommands) stop() *cobra.Command {
	var yes bool
	cmd := &cobra.Command{
		Use: "stop", Short: "End the following for good",
		Long: `Ends the process, disables its unit, and deletes the follower's key. The device and the
history stay, and "srrctl follow start" makes their points usable again. Following again needs a
new token from the source, so the command asks. A promotion needs no stop before it.

To pause, use systemctl stop srr-follow@NAME instead.`,
		Example: "  srrctl follow stop",
		Args:    args(),
		RunE:    func(cmd *cobra.Command, _ []string) error { return f.end(cmd.Context(), yes) },
	}
	cmd.Flags().BoolVar(&yes, "yes", false, "confirm without a prompt")
	return cmd
}

func (f *followerCommands) end(ctx context.Context, yes bool) error {
	if err := f.choose(); err != nil {
		return err
	}
	s, _ := f.current(ctx) // A follower can be ended without its process, and with damaged settings.
	if r := riskOfStop(&s); r != nil {
		if err := f.agree(ctx, yes, r); err != nil {
			return err
		}
	}
	if err := f.forgetSource(ctx); err != nil {
		return err
	}
	if err := f.home.End(ctx); err != nil {
		return err
	}
	if err := f.retire(ctx); err != nil {
		return err
	}
	line := "the follower " + f.home.Name + " has ended"
	if s.Promoted.IsZero() && s.Service != "" {
		line += fmt.Sprintf("; on the source, run srrctl mirror follower %s --remove. To continue with its points later: srrctl follow start --device %s --history %s --keep %s",
			s.Service, s.Device, s.History, time.Duration(s.KeepSeconds)*time.Second)
	}
	return f.report(&s, line)
}

// riskOfStop returns nil if nothing is given up.
func riskOfStop(s *follower.Status) *api.Refusal {
	switch {
	case s.MustStop:
		return &api.Refusal{Text: "the cluster " + s.Cluster + " may still run " + s.Service + ", and nothing would ask it to stop any more"}
	case !s.Promoted.IsZero() || s.Standalone:
		return nil
	}
	return &api.Refusal{Text: "the points stay, but no more arrive until the source gives a new token"}
}

// retire disables the unit of a follower whose process has ended, and forgets its settings.
func (f *followerCommands) retire(ctx context.Context) error {
	if f.usesSystemd() {
		if err := systemctl(ctx, "disable", f.home.Unit()); err != nil {
			return err
		}
	}
	return f.home.Forget()
}
