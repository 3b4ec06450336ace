// Command srrd is the daemon of Service Routing Redundancy.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"runtime"
	"runtime/debug"
	"strconv"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"srr/internal/agent/ocf/crm"
	"srr/internal/agent/systemd"
	"srr/internal/base/asynclog"
	"srr/internal/base/cgroup"
	"srr/internal/base/memlock"
	"srr/internal/base/sighup"
	"srr/internal/base/version"
	"srr/internal/cli/manual"
	"srr/internal/config"
	"srr/internal/console"
	"srr/internal/daemon"
	"srr/internal/daemon/network"
	"srr/internal/daemon/pki"
	"srr/internal/fencing/enforcer"
	"srr/internal/fencing/fenceagent"
	"srr/internal/lease/storagewitness"
	"srr/internal/mirror/blockdev"
	"srr/internal/mirror/follower"
	"srr/internal/mirror/server"
	"srr/internal/platform"
	"srr/internal/witness"
)

func main() { os.Exit(execute()) }

// exitConfig is the exit code for an unusable configuration or host, which a restart cannot fix (EX_CONFIG in
// sysexits(3)).
const exitConfig = 78

// execute returns the exit code: 0 for success, 1 for a failure, 10 after a shutdown by an operator or with the host.
// The unit file does not restart srrd after 10 or exitConfig.
func execute() int {
	fenceagent.ExecIPMITool()
	if code, is := crm.Main(os.Args, os.Stdout, os.Stderr); is {
		return code
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, syscall.SIGINT)
	defer stop()
	err := command().ExecuteContext(ctx)
	switch {
	case err == nil:
		return 0
	case errors.Is(err, daemon.ErrShutdown):
		return 10
	}
	last := asynclog.New(os.Stderr, func(io.Writer, int) {})
	fmt.Fprintln(last, "srrd:", err)
	_ = last.Close(time.Second) // the error cannot be reported anywhere
	_, badConfig := errors.AsType[*daemon.ConfigError](err)
	_, badHost := errors.AsType[*daemon.PlatformError](err)
	if badConfig || badHost {
		return exitConfig
	}
	return 1
}

func command() *cobra.Command {
	var path string
	var json, debug bool
	root := &cobra.Command{
		Use:   "srrd",
		Short: "High-availability cluster daemon",
		Long: `srrd is the SRR cluster daemon, and runs on every node. It starts, stops and monitors
services, and fails them over to another node when a node or a service fails. A
service's virtual IP moves on a LAN by gratuitous ARP, or between subnets as a host
route announced by OSPF or BGP. srrd also provides quorum, self-fencing and mirrored
disks.

srrd runs in the foreground, under systemd. On SIGTERM it moves its services to other
nodes and exits. On SIGQUIT, which systemd sends for a restart, it exits and leaves them
running for the next srrd, like "srrctl detach". On SIGHUP it reloads the configuration,
like "srrctl reload-config".`,
		Version:       version.Version(),
		SilenceUsage:  true,
		SilenceErrors: true,
		PersistentPreRun: func(cmd *cobra.Command, _ []string) {
			if cmd.HasParent() {
				sighup.Release()
			}
		},
		// Args is unset, so that cobra rejects a mistyped command and suggests a correction.
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := cobra.NoArgs(cmd, args); err != nil { // arguments after --
				return err
			}
			log, end := logger(json, debug)
			defer end()
			flags := []string{fmt.Sprintf("--log-json=%t", json), fmt.Sprintf("--debug=%t", debug)}
			return run(cmd.Context(), daemon.Options{
				Platform: platform.Linux(),
				Config:   path, Software: version.Version(), Log: log, HelperFlags: flags, Inspect: inspect, InspectKernel: inspectKernel,
			})
		},
	}
	root.PersistentFlags().StringVarP(&path, "config", "c", config.DefaultPath, "configuration file; the conf.d directory next to it is also read")
	logFlags(root, &json, &debug)
	root.AddCommand(checkConfig(&path), initialise(&path), importCommand(), switchOver(&path), cleanUp(), exposeReplica(), notifyTest(&path), demonstrate(), simulate(), simulationHelper(), consoleHelper(), resident(enforcer.Command, enforcer.Run), resident(server.Command, server.Run), deviceHelper(), followerHelper(), storageHelper(), conditionsHelper())
	root.CompletionOptions.HiddenDefaultCmd = true
	manual.Page(root, 8)
	manual.StrictHelp(root)
	manual.PlainSwitches(root)
	return root
}

// logger writes to standard error. It never blocks on the reader, and survives its exit. end waits briefly for the last
// lines to be written.
func logger(json, debug bool) (log *slog.Logger, end func()) {
	// A Go program exits when standard error is a broken pipe, unless it handles SIGPIPE. The signal is not ignored,
	// because services would inherit that.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
	o := &slog.HandlerOptions{Level: slog.LevelInfo}
	if debug {
		o.Level = slog.LevelDebug
	}
	to := func(w io.Writer) *slog.Logger {
		if json {
			return slog.New(slog.NewJSONHandler(w, o))
		}
		return slog.New(slog.NewTextHandler(w, o))
	}
	lines := asynclog.New(os.Stderr, func(w io.Writer, lost int) {
		to(w).Warn("log lines were dropped", "why", fmt.Sprintf("the reader of the log was too slow for %d of them", lost))
	})
	return to(lines), func() { _ = lines.Close(time.Second) } // the error cannot be reported anywhere
}

func logFlags(cmd *cobra.Command, json, debug *bool) {
	cmd.Flags().BoolVar(json, "log-json", false, "write the log as JSON lines")
	cmd.Flags().BoolVar(debug, "debug", false, "enable debug logging")
}

// consoleHelper is the hidden subcommand that serves the console.
func consoleHelper() *cobra.Command {
	var json, debug bool
	cmd := &cobra.Command{
		Use: console.Command, Hidden: true, Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			log, end := logger(json, debug)
			defer end()
			return console.Run(cmd.Context(), log)
		},
	}
	logFlags(cmd, &json, &debug)
	return cmd
}

// deviceHelper is the hidden subcommand with which the mirror process mounts and unmounts a disk.
func deviceHelper() *cobra.Command {
	return &cobra.Command{
		Use: blockdev.Command, Hidden: true, DisableFlagParsing: true,
		RunE: func(_ *cobra.Command, args []string) error { return blockdev.Run(args) },
	}
}

// followerHelper is the hidden subcommand that srr-follow@.service runs.
func followerHelper() *cobra.Command {
	var json, debug bool
	var dir string
	cmd := &cobra.Command{
		Use: follower.Command + " NAME", Hidden: true, Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			log, end := logger(json, debug)
			defer end()
			return follower.Run(cmd.Context(), follower.Home{Dir: dir, Name: args[0]}, log)
		},
	}
	cmd.Flags().StringVar(&dir, "dir", follower.DefaultDir, "directory of the followers' settings")
	logFlags(cmd, &json, &debug)
	return cmd
}

// storageHelper is the hidden subcommand that accesses a storage witness.
func storageHelper() *cobra.Command {
	return &cobra.Command{
		Use: storagewitness.Command + " DEVICE", Hidden: true, Args: cobra.ExactArgs(1),
		RunE: func(*cobra.Command, []string) error { return storagewitness.Run() },
	}
}

// conditionsHelper is the hidden subcommand that distinguishes this version from those before systemd.Conditions.
func conditionsHelper() *cobra.Command {
	return &cobra.Command{Use: systemd.ConditionsCommand, Hidden: true, Args: cobra.NoArgs, Run: func(*cobra.Command, []string) {}}
}

// resident returns the hidden subcommand of a process that outlives srrd, such as the enforcer.
func resident(name string, run func(dir, software string, log *slog.Logger) error) *cobra.Command {
	var json, debug bool
	cmd := &cobra.Command{
		Use: name + " DIRECTORY VERSION", Hidden: true, Args: cobra.ExactArgs(2),
		RunE: func(_ *cobra.Command, args []string) error {
			log, end := logger(json, debug)
			defer end()
			return run(args[0], args[1], log)
		},
	}
	logFlags(cmd, &json, &debug)
	return cmd
}

func run(ctx context.Context, o daemon.Options) error {
	debug.SetGCPercent(gcPercent)
	// A goroutine that forks keeps its processor until the child has called exec. On a busy host that takes seconds.
	if runtime.GOMAXPROCS(0) < 2 {
		runtime.GOMAXPROCS(2)
	}
	if err := cgroup.PrioritizeSession(); err != nil {
		o.Log.Warn("srrd has no CPU priority over other sessions", "err", err)
	}
	ballast := newBallast()
	hup, restart := sighup.Signals(), make(chan os.Signal, 1) // before New, which may take a second
	signal.Notify(restart, syscall.SIGQUIT)
	ctx, end := context.WithCancel(ctx)
	defer end()
	d, err := daemon.New(ctx, o)
	go lockMemory(o.Log) // Reading the program from a cold disk must not delay the renewal of adopted addresses.
	if only, ok := errors.AsType[*daemon.WitnessConfig](err); ok {
		debug.SetGCPercent(25) // a witness has CPU time to spare, but may have little memory
		go func() {
			for range hup {
				o.Log.Warn("a witness does not reload its configuration; restart it", "do", advise(ctx, "systemctl restart srr-witness"))
			}
		}()
		go func() { <-restart; end() }()
		return witness.Run(ctx, only.Config, o.Platform, o.Log)
	}
	if err != nil {
		return err
	}
	go func() {
		for range hup {
			if err := d.Reload(ctx); err != nil {
				o.Log.Error("the configuration was not reloaded", "err", err)
			}
		}
	}()
	go func() {
		<-restart
		if err := d.Detach(ctx); err != nil {
			o.Log.Error("the services could not be left running for the next srrd, and are moved to other nodes", "err", err)
			end()
		}
	}()
	defer runtime.KeepAlive(ballast) // not for a witness
	return d.Run(ctx)
}

func lockMemory(log *slog.Logger) {
	if err := memlock.Lock(); err != nil {
		log.Warn("srrd is not locked in memory, so a stall of the system disk can stall it, too", "err", err)
	}
}

func checkConfig(path *string) *cobra.Command {
	var startup bool
	cmd := &cobra.Command{
		Use:   "check-config [FILE]",
		Short: "Validate the configuration",
		Long: `check-config validates a configuration and this host's certificates. It reports every
error with file, line and a hint. If ospfd runs on this host, it also reports OSPF areas
and timers that conflict with the configuration.

It also checks this host's kernel, control groups, systemd and FRR. A fault that keeps the
configuration from working is an error for /etc/srr/srr.yaml on a host that runs systemd.
Otherwise it is a warning, because the file may be meant for another host.`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			file := *path
			if len(args) > 0 {
				file = args[0]
			}
			if startup {
				return daemon.CheckStartup(cmd.Context(), file, inspectKernel)
			}
			return config.Check(cmd.Context(), file, proberFor(cmd.Context(), file), cmd.OutOrStdout(),
				func(c *config.Config) error { return checkPlatform(cmd.Context(), c) },
				pki.Check,
				func(c *config.Config) error { return network.CheckRouter(cmd.Context(), c) })
		},
	}
	cmd.Flags().BoolVar(&startup, "startup", false, "report only errors that would prevent srrd from starting")
	return cmd
}

func cleanUp() *cobra.Command {
	return &cobra.Command{
		Use:   "cleanup",
		Short: "Remove routes left behind by a crashed daemon",
		Long: `cleanup removes the local routes of addresses that are no longer announced. Addresses
that a crashed daemon still announces are left alone: the next daemon adopts them, or
the kernel removes them when their lifetime expires. cleanup needs no
configuration. The systemd unit runs it after srrd exits. If a configuration error
caused the exit (EXIT_STATUS is 78), no daemon will follow, so cleanup waits for the
addresses to expire.`,
		Args: cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			return network.CleanUp(os.Getenv("EXIT_STATUS") == strconv.Itoa(exitConfig)) // systemd.exec(5)
		},
	}
}
