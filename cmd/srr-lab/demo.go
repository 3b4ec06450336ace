package main

import (
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sys/unix"

	"srr/lab/anycast"
	"srr/lab/demo"
	"srr/lab/disk"
	"srr/lab/strict"
)

func demonstrate() *cobra.Command {
	o := demo.Options{Plan: demo.Routed, Out: os.Stdout}
	cmd := &cobra.Command{
		Use:   "demo",
		Short: "Show the downtime that a client sees during a series of faults",
		Long: `demo installs what it needs and is missing (it says what), builds a network of two
routers, three hosts and a client, runs nginx on it, and takes away one thing after
the other, while the client asks. It takes less than three minutes and leaves
nothing behind. It fails if the client had to wait for longer than it should.`,
		Args: cobra.NoArgs,
	}
	cmd.Flags().StringVar(&o.Timers, "timers", "bfd20", "timers of all routers and hosts: hello, bfd50, bfd20")
	return showing(cmd, &o)
}

func demonstrateLAN() *cobra.Command {
	o := demo.Options{Plan: demo.LAN, Timers: "hello", Out: os.Stdout}
	cmd := &cobra.Command{
		Use:   "demo-lan",
		Short: "Run the demo on a plain LAN, without a routing daemon",
		Long: `demo-lan is demo for a plain LAN: three hosts that talk to each other directly, their
gateway and a client. It takes a minute, and needs no FRR.`,
		Args: cobra.NoArgs,
	}
	cmd.Flags().DurationVar(&o.Heartbeat, "heartbeat", 50*time.Millisecond, "heartbeat interval")
	return showing(cmd, &o)
}

// showing makes a command run the demonstration.
func showing(cmd *cobra.Command, o *demo.Options) *cobra.Command {
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if err := absolute(&o.SRRD); err != nil {
			return err
		}
		_, err := unix.IoctlGetTermios(int(os.Stdout.Fd()), unix.TCGETS)
		o.Live = err == nil
		return demo.Run(cmd.Context(), *o)
	}
	f := cmd.Flags()
	f.StringVar(&o.SRRD, "srrd", "build/srrd", "path of srrd")
	f.StringVar(&o.Logs, "logs", "build/demo-logs", "where the daemons' logs are kept if a step fails")
	f.StringVar(&o.Prefix, "prefix", "", "name of the lab (default: chosen)")
	return cmd
}

func demonstrateStrict() *cobra.Command {
	o := strict.DemoOptions{Out: os.Stdout}
	cmd := &cobra.Command{
		Use:   "demo-strict",
		Short: "Show that a strict service never runs twice during faults",
		Long: `demo-strict builds a network of two servers in two subnets and a witness that is 100 ms
away, moves a strict service, takes the power from its node and from the witness, and cuts its
node off. It takes less than three minutes and leaves nothing behind. Its last line says how
often the service ran twice, and for how long it did not run, from what it wrote itself. It
fails if that is not never, or if nobody ran it for longer than a lease allows.`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := absolute(&o.SRRD); err != nil {
				return err
			}
			_, err := strict.Demo(cmd.Context(), o)
			return err
		},
	}
	f := cmd.Flags()
	f.StringVar(&o.SRRD, "srrd", "build/srrd", "path of srrd")
	f.StringVar(&o.Logs, "logs", "build/demo-logs", "where the daemons' logs are kept if a step fails")
	f.StringVar(&o.Prefix, "prefix", "", "name of the lab (default: chosen)")
	return cmd
}

func demonstrateAnycast() *cobra.Command {
	o := anycast.Options{Out: os.Stdout}
	cmd := &cobra.Command{
		Use:   "demo-anycast",
		Short: "Show the DNS queries that an anycast service loses during faults",
		Long: `demo-anycast runs unbound on four nodes behind a router with ECMP. A client queries it
through a crash, a power cut, a rolling restart and a failure of all checks, and the lost
queries are printed. It then measures the share of TCP flows that rehashing breaks. It takes
three minutes and leaves nothing behind. It fails if a query is lost in the rolling restart or
when all checks fail, or if a power cut costs more than that node's share for the time that
OSPF needs to detect it.`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := absolute(&o.SRRD); err != nil {
				return err
			}
			return anycast.Demo(cmd.Context(), o)
		},
	}
	f := cmd.Flags()
	f.StringVar(&o.SRRD, "srrd", "build/srrd", "path of srrd; its directory must also contain srrctl")
	f.StringVar(&o.Timers, "timers", "hello", "timers of all routers and hosts: hello, bfd50, bfd20")
	f.StringVar(&o.Logs, "logs", "build/demo-logs", "where the daemons' logs are kept if a step fails")
	f.StringVar(&o.Prefix, "prefix", "", "name of the lab (default: chosen)")
	return cmd
}

func demonstrateDisk() *cobra.Command {
	o := disk.DemoOptions{Out: os.Stdout}
	cmd := &cobra.Command{
		Use:   "demo-disk",
		Short: "Show that a mirrored disk loses no data in power failures",
		Long: `demo-disk runs three machines with a kernel of their own, on emulated processors: each has a
copy of a disk, and one of them a web server on it, through which a client writes numbered
records. It takes the power from that one, and from all. It takes three minutes and
leaves nothing behind. Its last line says how many records were acknowledged and how many of
them are lost, and how file system and copies are. It fails if that is not none, clean and
equal. "make demo-disk" gets first what the machines run.`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := absolute(&o.Files); err != nil {
				return err
			}
			_, err := disk.Demo(cmd.Context(), o)
			return err
		},
	}
	f := cmd.Flags()
	f.StringVar(&o.Files, "files", "build/guest", "directory of what the machines run")
	f.StringVar(&o.Logs, "logs", "build/demo-logs", "where the machines' consoles are kept if a step fails")
	f.StringVar(&o.Prefix, "prefix", "", "name of the lab (default: chosen)")
	f.Uint64Var(&o.Seed, "seed", 1, "of what disks forget when they lose power")
	return cmd
}

// absolute converts a path to an absolute one, in place.
func absolute(path *string) (err error) {
	*path, err = filepath.Abs(*path)
	return err
}
