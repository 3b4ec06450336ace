package journey

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"srr/lab/manual"
	"srr/lab/poll"
)

var nfsServers = []string{"nfs1", "nfs2"}

// nfsTolerance allows for three emulated guests on two CPUs, beside resource agents that take them half a minute.
const nfsTolerance = 10 * time.Second

// addLocalWriter adds a member to the group that writes to the share while it receives signals.
const addLocalWriter = `cat >>/root/nfs.yaml <<END
  writer:
    group: nas
    nodes: [nfs1, nfs2]
    depends-on: [share]
    unit: local-writer.service
END
srrctl config apply /root/nfs.yaml --yes`

const defineLocalWriter = `cat >/etc/systemd/system/local-writer.service <<END
[Service]
ExecStart=/usr/local/bin/nfsload signals /srv/nfs/share/local
END
sync`

// killNFSHelpers waits until systemd has replaced each of them.
const killNFSHelpers = `for daemon in nfsdcld rpc.mountd; do
	old=$(pidof $daemon); kill -KILL $old
	until new=$(pidof $daemon) && [ "$new" != "$old" ]; do sleep 1; done
done`

// nfs is the journey of docs/nfs.md.
type nfs struct {
	*site
	result nfsResult
}

// NFS follows the guide while a client holds a lock and writes. The last line that it prints counts the acknowledged
// writes, the lost ones, the client's errors and the lost locks. It fails unless the last three are 0.
func NFS(ctx context.Context, o Options) (err error) {
	n := new(nfs)
	sections, err := manual.Read(o.Page)
	if err == nil {
		err = errors.Join(unmatched(sections, n.hooks()), setTolerance(sections, nfsTolerance))
	}
	if err != nil {
		return err
	}
	slowDownMonitors(sections)
	n.site, err = newSite(ctx, o, topology("nfs", nfsServers, witnesses, nfsClientHost))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, n.lab.SaveLogs(n.Logs), n.close()) }()
	if err = n.travel(ctx, sections); err != nil {
		if ctx.Err() == nil {
			n.dump()
		}
		return err
	}
	fmt.Fprintln(n.Out, n.result)
	return n.result.err()
}

// slowDownMonitors keeps the three resource agents from using up an emulated CPU.
func slowDownMonitors(sections []manual.Section) {
	const key = "    ocf: "
	for _, section := range sections {
		for i, step := range section.Steps {
			section.Steps[i].Text = strings.ReplaceAll(step.Text, key, "    check: {interval: 5m}\n"+key)
		}
	}
}

func (n *nfs) travel(ctx context.Context, sections []manual.Section) error {
	if err := n.phase(ctx, "Boot", n.boot, n.deliverLoad); err != nil {
		return err
	}
	if err := n.follow(ctx, sections, n.hooks()); err != nil {
		return err
	}
	if err := n.phase(ctx, "Read all records", n.verify, n.noDroppedConnection); err != nil {
		return err
	}
	return n.phase(ctx, "Kill the helper daemons", n.on("nfs1", killNFSHelpers))
}

// hooks by the titles of the page's sections.
func (n *nfs) hooks() map[string]hook {
	return map[string]hook{
		"Install":                       {before: n.startLikeThePackage},
		"Mount the share":               {after: n.startLoad},
		"Move the server":               {after: n.servedBy("nfs2")},
		"Test a partition":              {after: n.servedBy("nfs1")},
		"Test a power failure":          {before: n.cutPower, after: n.servedBy("nfs2")},
		"Bring the server back":         {before: n.restorePower},
		"When the primary's disk fails": {before: n.failDevice, after: n.servedBy("nfs1")},
		"Replace the disk":              {before: n.replaceDevice, after: n.servedBy("nfs1")},
	}
}

// deliverLoad installs nfsload on the guests.
func (n *nfs) deliverLoad(ctx context.Context) error {
	return n.onAll(func(name string, h host) error {
		if n.guests[name] == nil {
			return nil
		}
		program, err := os.Open(filepath.Join(n.Files, "nfsload"))
		if err != nil {
			return err
		}
		defer program.Close()
		_, err = h.RunWith(ctx, program, "sh", "-c", `cat >"$0" && chmod +x "$0"`, "/usr/local/bin/nfsload")
		return err
	})
}

// startLikeThePackage does what the installation of nfs-kernel-server would, which the guests' system contains already.
func (n *nfs) startLikeThePackage(ctx context.Context) error {
	return n.step(ctx, manual.Step{Hosts: nfsServers, Text: "systemctl enable --now nfs-server"})
}

func (n *nfs) startLoad(ctx context.Context) error {
	if err := n.step(ctx, manual.Step{Hosts: nfsServers, Text: defineLocalWriter}); err != nil {
		return err
	}
	return inOrder(ctx, n.on("nfs1", addLocalWriter), n.localWriterProceeds("nfs1"),
		n.on(nfsClientHost, startNFSWriter), n.servedBy("nfs1"))
}

func (n *nfs) cutPower(context.Context) error { return n.guests["nfs1"].PowerOff() }

// restorePower also applies the guide's kernel setting, since the guests boot without systemd-sysctl.
func (n *nfs) restorePower(ctx context.Context) error {
	if err := n.powerOn(ctx, "nfs1"); err != nil {
		return err
	}
	return n.on("nfs1", "/usr/lib/systemd/systemd-sysctl /etc/sysctl.d/nfs-delegations.conf")(ctx)
}

func (n *nfs) failDevice(context.Context) error {
	n.guests["nfs2"].Disks[1].Fail()
	return nil
}

func (n *nfs) replaceDevice(context.Context) error {
	n.guests["nfs2"].Disks[1].Replace()
	return nil
}

// servedBy waits until the client proceeds, and the local writer does so on this server. It prints the client's longest
// wait since the last call.
func (n *nfs) servedBy(name string) task {
	return func(ctx context.Context) error {
		if err := inOrder(ctx, n.localWriterProceeds(name), n.clientProceeds); err != nil {
			return err
		}
		r, err := n.events(ctx)
		if err := errors.Join(err, r.err()); err != nil {
			return err
		}
		fmt.Fprintf(n.Out, "        the client waited for up to %.0f s\n", slices.Max(r.waits[n.result.written:]))
		n.result = r
		return nil
	}
}

func (n *nfs) localWriterProceeds(name string) task {
	const line, enough = "synced under signals", 3
	return func(ctx context.Context) error {
		before, err := os.ReadFile(n.guests[name].Console())
		if err != nil {
			return err
		}
		return poll.Until(ctx, time.Second, func() error {
			now, err := os.ReadFile(n.guests[name].Console())
			if err == nil && strings.Count(string(now[len(before):]), line) < enough {
				err = fmt.Errorf("the local writer makes no progress on %s", name)
			}
			return err
		})
	}
}

// rejectedReply matches the messages with which nbd drops its connection after an interrupted request.
var rejectedReply = regexp.MustCompile(`nbd\d+: (?:Double|Unexpected|Suspicious) reply.*`)

// noDroppedConnection checks that the signals did no harm.
func (n *nfs) noDroppedConnection(context.Context) error {
	for _, name := range nfsServers {
		console, err := os.ReadFile(n.guests[name].Console())
		if err != nil {
			return err
		}
		if found := rejectedReply.Find(console); found != nil {
			return fmt.Errorf("the kernel of %s has logged %q", name, found)
		}
	}
	return nil
}
