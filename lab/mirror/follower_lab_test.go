//go:build lab

package mirror

import (
	"fmt"
	"net/netip"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"srr/internal/mirror/follower"
	"srr/lab"
	"srr/lab/cluster"
	"srr/lab/labtest"
	"srr/lab/poll"
)

// The servers of the second site.
const farFirst, farSecond = "n4", "n5"

// followerDir is where srrd finds the followers of its host.
const followerDir = "state-follow"

// newSites starts two clusters on one LAN, each with two servers and a witness. The bed is that of the first.
func newSites(t *testing.T) *bed {
	t.Helper()
	lab.Topologies["two-sites"] = func() lab.Topology {
		top := lab.Topologies["lan-five"]()
		top.Name = "two-sites"
		top.Hosts()[2].Kind = lab.Voter
		at := netip.MustParsePrefix("10.71.1.6/24")
		top.Nodes = append(top.Nodes, lab.Node{Name: "n6", Kind: lab.Voter, RouterID: at.Addr(), Links: []lab.Link{{Name: "eth0", LAN: "A", Addr: at}}})
		return top
	}
	b := &bed{Fixture: labtest.Up(t, labtest.Options{
		Topology: "two-sites", Timers: "hello", Timeout: 10 * time.Minute, Poll: poll.Policy{Timeout: time.Minute, Interval: 100 * time.Millisecond},
	})}
	b.Diagnose = diagnose
	for _, hosts := range [][]string{{farFirst, farSecond, "n6"}, {first, second, third}} {
		var voters []string
		for _, host := range hosts {
			voters = append(voters, fmt.Sprintf("%s: 10.71.1.%s", host, host[1:]))
			b.Must(os.MkdirAll(b.Lab.Path(host, "disk"), 0o755))
			b.blank(host)
		}
		pki, err := cluster.Certify(b.Lab, hosts...)
		b.Must(err)
		disk := cluster.Service{Name: service, On: cluster.Preferences{hosts[0]: 200, hosts[1]: 100}, Settings: []string{
			fmt.Sprintf("mirror: {device: %s, socket: /run/disk.sock}", b.Lab.Path("{host}", "disk", "copy")),
		}}
		b.Cluster, err = cluster.Start(b.Lab, cluster.Config{
			Binary: labtest.Built("srrd"), PKI: pki, Apart: true, Witness: hosts[2], Tolerance: time.Second,
			Quorum: "{voters: {" + strings.Join(voters, ", ") + "}}", Services: []cluster.Service{disk},
		})
		b.Must(err)
	}
	b.Must(b.Formed(b.Ctx))
	return b
}

// onFollower runs srrctl follow on a host.
func (b *bed) onFollower(host string, code int, text string, args ...string) string {
	b.Helper()
	dir, socket := b.Lab.Path(host, followerDir), b.Lab.Path(host, "run/srr/srrd.sock")
	cmd, err := b.Lab.Command(b.Ctx, host, append([]string{labtest.Built("srrctl"), "--socket", socket, "follow", "--dir", dir}, args...)...)
	b.Must(err)
	out, _ := cmd.CombinedOutput() // the exit code tells
	if got := cmd.ProcessState.ExitCode(); got != code || !strings.Contains(string(out), text) {
		b.Fatalf("srrctl follow %s on %s: exit %d, want %d and %q:\n%s", args[0], host, got, code, text, out)
	}
	b.Logf("%s# srrctl follow %s\n%s", host, args[0], out)
	return string(out)
}

func (b *bed) awaitFollower(host, text string) {
	b.Helper()
	b.AwaitSrrctl(host, text, "follow", "status", "--dir", b.Lab.Path(host, followerDir))
}

// follow makes a host the follower of a primary, and waits for a point.
func (b *bed) follow(host, primary string) {
	b.Helper()
	printed := b.ExpectSrrctl(primary, 0, follower.TokenPrefix, "mirror", "follower", service, "--every", "1s")
	token := regexp.MustCompile(follower.TokenPrefix + `\S+`).FindString(printed)
	b.onFollower(host, 0, "start it", "start", token, "--device", b.Lab.Path(host, "disk", "copy"), "--history", b.Lab.Path(host, "history"))
	_, err := b.Lab.Start(host, "follower", labtest.Built("srrd"), follower.Command, service, "--dir", b.Lab.Path(host, followerDir))
	b.Must(err)
	b.awaitFollower(host, "s old")
}

// TestSecondSite: srrctl and two clusters take the disk to another site by force, and back without a loss. The old site
// is superseded by a server other than the follower's, and keeps the writes that never left it.
func TestSecondSite(t *testing.T) {
	b := newSites(t)
	p := b.start()
	b.command(farFirst, "stop", service)
	b.follow(farFirst, first)
	b.ExpectSrrctl(first, 4, "can have only one", "mirror", "follower", service)
	b.onFollower(farFirst, 4, "nothing has to be lost", "promote", "--force", "--yes")

	blackhole := func(host, verb string) { b.Exec(host, "ip", "route", verb, "blackhole", "10.71.1.0/30") }
	blackhole(farFirst, "add")
	blackhole(farSecond, "add")
	p.client.Cut()
	unsent := b.program()
	unsent.number = p.number
	unsent.write(50)
	unsent.client.Cut()
	b.awaitFollower(farFirst, "receives nothing")
	b.onFollower(farFirst, 4, "What the source has written since is not on it", "promote", "--force")
	b.onFollower(farFirst, 0, "starts on "+farFirst, "promote", "--force", "--yes")
	b.awaitFollower(farFirst, "the former source may still run")
	b.AwaitSrrctl(farSecond, "source-unconfirmed", "status")
	blackhole(farSecond, "delete")
	b.AwaitSrrctl(first, "mirror-superseded", "status")
	b.command(first, "run", service)
	b.AwaitSrrctl(first, "runs nowhere: "+service+" is superseded", "status")
	b.ExpectSrrctl(first, 4, "may have later writes: its last point is from", "mirror", "accept", service, first)
	b.command(first, "stop", service)
	blackhole(farFirst, "delete")
	b.Eventually("the old site has stopped", func() bool { return b.Holder(b.Ctx, service) == "" })
	p.hosts = []string{farFirst}
	p.check()
	p.write(100)
	b.command(farFirst, "mirror", "add", service, farSecond, "--wait")

	b.follow(first, farFirst)
	b.onFollower(first, 0, "pinned: the content of the device before it followed", "points")
	p.write(100)
	b.onFollower(first, 4, "which is pinned", "promote")
	b.onFollower(first, 0, "starts on "+first, "promote", "--yes")
	p.hosts = []string{first}
	p.check()
	b.command(first, "mirror", "discard", service, second, "--wait")
	b.AwaitSrrctl(farFirst, "mirror-superseded", "status")
	b.follow(farFirst, first)
}
