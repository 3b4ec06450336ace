package versus

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"srr/lab"
	"srr/lab/cluster"
	"srr/lab/poll"
)

// The two daemons that are compared, by their process names in the lab.
const (
	keepalived = "keepalived"
	srrd       = "srrd"
)

// bed is a lab in which one daemon plays one scenario.
type bed struct {
	*scenario
	lab    *lab.Lab
	daemon string
	srrd   string // path of the program
	dir    string // for configurations and logs; it outlives the lab
	arp    int    // the socket of watchARP; 0: none
}

// building serializes lab.Up and Close: the last lab to go removes directories that a new one needs.
var building sync.Mutex

func (b *bed) up(ctx context.Context) (err error) {
	building.Lock()
	defer building.Unlock()
	b.lab, err = lab.Up(ctx, lab.Options{Topology: cmp.Or(b.topology, "uplink"), Timers: "hello"})
	return err
}

func (b *bed) close() error {
	err := b.lab.SaveLogs(filepath.Join(b.dir, "log"))
	building.Lock()
	defer building.Unlock()
	return errors.Join(err, b.closeARP(), b.lab.Close())
}

// privateFiles gives a host an /etc and a /var/lib of its own, so that both daemons run with their
// default paths, and shows its own interfaces in /sys. Arguments: the host's directory in the lab, its copy of /etc/keepalived.
const privateFiles = `set -e
mkdir "$1/overlay"
mount -t tmpfs -o mode=755 none "$1/overlay"
mkdir "$1/overlay/upper" "$1/overlay/work" "$1/overlay/sys"
mount -t sysfs none "$1/overlay/sys"
for dir in class/net devices/virtual/net; do mount --bind "$1/overlay/sys/$dir" /sys/$dir; done
mount -t overlay -o "lowerdir=/etc,upperdir=$1/overlay/upper,workdir=$1/overlay/work" none /etc
rm -rf /etc/keepalived /etc/srr /etc/hosts /etc/resolv.conf
echo "127.0.0.1 localhost $(hostname)" >/etc/hosts # keepalived resolves it before it starts
cp -r "$2" /etc/keepalived
ln -s "$1/log" /etc/keepalived/log
mount -t tmpfs -o mode=755 none /var/lib`

// install puts keepalived's files on all hosts, and for srrd their import, too.
func (b *bed) install(ctx context.Context) error {
	for i, host := range b.hosts() {
		dir := filepath.Join(b.dir, "etc", host)
		errs := []error{os.MkdirAll(dir, 0o755), os.WriteFile(filepath.Join(dir, "keepalived.conf"), []byte(b.render(i)), 0o644)}
		for name, text := range files {
			errs = append(errs, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o755))
		}
		if err := errors.Join(errs...); err != nil {
			return err
		}
		if err := b.shell(ctx, host, privateFiles, b.lab.Path(host), dir); err != nil {
			return err
		}
	}
	if b.daemon == keepalived {
		return nil
	}
	return b.installImport(ctx)
}

func (b *bed) installImport(ctx context.Context) error {
	var copies, peers []string
	for i, host := range b.hosts() {
		copies = append(copies, host+"="+filepath.Join(b.dir, "etc", host, "keepalived.conf"))
		peers = append(peers, host+"="+hostAddress(i))
	}
	args := []string{"import", "--cluster", "lab", "-o", filepath.Join(b.dir, "import")}
	if !strings.Contains(b.conf, "unicast_peer") { // with $UNICAST, the management LAN is thus the first link
		args = append(args, "--peers", strings.Join(peers, ","))
	}
	out, err := exec.CommandContext(ctx, b.srrd, append(args, copies...)...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("srrd import: %w: %s", err, strings.TrimSpace(string(out)))
	}
	if err := os.WriteFile(filepath.Join(b.dir, "import.out"), out, 0o644); err != nil {
		return err
	}
	pki, err := cluster.Certify(b.lab, b.hosts()...)
	if err != nil {
		return err
	}
	for _, host := range b.hosts() {
		const install = `cp -r "$1" /etc/srr && cp -a "$2" /etc/srr/pki && mkdir -m 700 /var/lib/srr`
		if err := b.shell(ctx, host, install, filepath.Join(b.dir, "import", host), pki(host)); err != nil {
			return err
		}
		if b.pause != nil && b.pause.tolerance != 0 {
			if err := b.shell(ctx, host, `echo "tolerance: $1" >>/etc/srr/srr.yaml`, b.pause.tolerance.String()); err != nil {
				return err
			}
		}
	}
	return nil
}

func (b *bed) shell(ctx context.Context, node, script string, args ...string) error {
	_, err := b.lab.Exec(ctx, node, append([]string{"sh", "-c", script, "sh"}, args...)...)
	return err
}

// act carries out actions, which are separated by "; ". Besides the faults of lab.Verbs there are:
//
//	on NODE COMMAND     run a shell command
//	switch COMMAND      run a program on the switch of LAN A; switch-b: of LAN B
//	boot HOST           power on and start the daemon, but not haproxy
//	proxy HOST          start haproxy
//	pause SECONDS HOST… stop all processes of the hosts and drop their frames for that long
//	daemon-start HOST   also daemon-stop (SIGTERM) and daemon-reload (SIGHUP)
func (b *bed) act(ctx context.Context, actions string) error {
	for action := range strings.SplitSeq(actions, "; ") {
		if action == "" {
			continue
		}
		words := strings.Fields(action)
		if err := b.actOnce(ctx, words[0], words[1:]); err != nil {
			return fmt.Errorf("%s: %w", action, err)
		}
	}
	return nil
}

func (b *bed) actOnce(ctx context.Context, verb string, args []string) error {
	node := args[0]
	switch verb {
	case "on":
		return b.shell(ctx, node, strings.Join(args[1:], " "))
	case "switch":
		return b.onSwitch(ctx, "A", args)
	case "switch-b":
		return b.onSwitch(ctx, "B", args)
	case "boot":
		if err := b.lab.PowerOn(node); err != nil {
			return err
		}
		return errors.Join(b.shell(ctx, node, b.network), b.startDaemon(node))
	case "proxy":
		_, err := b.lab.Start(node, "haproxy", "haproxy", "-db", "-f", "/etc/keepalived/haproxy.cfg")
		return err
	case "pause":
		return b.pauseHosts(ctx, args[0], args[1:])
	case "daemon-start":
		return b.startDaemon(node)
	case "daemon-stop":
		return b.lab.Signal(node, b.daemon, syscall.SIGTERM)
	case "daemon-reload":
		return b.lab.Signal(node, b.daemon, syscall.SIGHUP)
	}
	i := slices.IndexFunc(lab.Verbs, func(v lab.Verb) bool { return v.Name() == verb })
	if i < 0 {
		return errors.New("unknown action")
	}
	return lab.Verbs[i].Run(b.lab, args)
}

func (b *bed) onSwitch(ctx context.Context, lan string, argv []string) error {
	return lab.InNamespace(b.lab.SwitchNamespace(lan), exec.CommandContext(ctx, argv[0], argv[1:]...).Run)
}

func (b *bed) startDaemon(host string) error {
	argv := []string{b.srrd}
	if b.daemon == keepalived {
		argv = []string{"keepalived", "--dont-fork", "--vrrp", "--log-console", "--log-detail", "--no-syslog"}
	}
	_, err := b.lab.Start(host, b.daemon, argv...)
	return err
}

// start brings up haproxy and the daemon on all hosts.
func (b *bed) start(ctx context.Context) error {
	for _, host := range b.hosts() {
		if err := errors.Join(b.shell(ctx, host, b.network), b.act(ctx, "proxy "+host)); err != nil {
			return err
		}
		if !until(ctx, startLimit, func() bool { return b.shell(ctx, host, "/etc/keepalived/check") == nil }) {
			return fmt.Errorf("haproxy does not respond on %s", host)
		}
	}
	if err := b.act(ctx, b.prepare); err != nil {
		return err
	}
	for _, host := range b.hosts() {
		if err := b.startDaemon(host); err != nil {
			return err
		}
		// VRRP's own head start for the higher priority is 0.2 s, too little on a loaded machine.
		until(ctx, 2*time.Second, func() bool { return b.hasNotified(host) })
	}
	return nil
}

const pollInterval = 100 * time.Millisecond

// until polls a condition, and reports whether it came true within the limit.
func until(ctx context.Context, limit time.Duration, cond func() bool) bool {
	return poll.Policy{Timeout: limit, Interval: pollInterval}.WaitTrue(ctx, "a condition", cond) == nil
}
