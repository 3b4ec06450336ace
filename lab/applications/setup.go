package applications

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"srr/lab/machine"
)

var (
	//go:embed lan.sh
	lanScript string
	//go:embed disk.sh
	diskScript string

	joinCommand = regexp.MustCompile(`srrctl join \S+`)
)

// bootHosts starts the hosts, connects them, and installs SRR.
func (j *journey) bootHosts(ctx context.Context) (err error) {
	j.dir, err = os.MkdirTemp("/var/tmp", "srr-applications-")
	if err != nil {
		return err
	}
	shared := filepath.Join(j.dir, "shared")
	if err := errors.Join(os.Mkdir(shared, 0o755), os.MkdirAll(j.Logs, 0o755)); err != nil {
		return err
	}
	for _, h := range j.hosts() {
		h.journal = filepath.Join(j.Logs, h.name+".log")
		h.hardware = machine.Hardware{
			Root: j.System, Disk: filepath.Join(j.dir, h.name), Directories: []string{shared, "/dev/net"},
		}
		if err := h.powerOn(ctx); err != nil {
			return err
		}
		if err := errors.Join(j.plugIn(ctx, h), j.installSRR(h)); err != nil {
			return err
		}
		if err := h.run(ctx, fmt.Sprintf("name=%s address=%s shared=%q\n%s", h.name, h.address, shared, lanScript)); err != nil {
			return err
		}
	}
	return nil
}

// plugIn gives a host its eth0. That of the client host is the switch, with a port named after each server.
func (j *journey) plugIn(ctx context.Context, h *host) error {
	if h == j.client {
		return h.run(ctx, "ip link add eth0 address 02:00:00:00:00:c8 type bridge")
	}
	out, err := exec.CommandContext(ctx, "nsenter", "--net="+j.client.machine.Namespace(), "ip", "link", "add", h.name,
		"up", "master", "eth0", "type", "veth", "peer", "name", "eth0", "netns", h.machine.Namespace()).CombinedOutput()
	if err != nil {
		return fmt.Errorf("connect %s: %w: %s", h.name, err, out)
	}
	return nil
}

func (j *journey) installSRR(h *host) error {
	errs := []error{
		h.install(filepath.Join(j.Programs, "srrd"), "/usr/sbin/srrd", 0o755),
		h.install(filepath.Join(j.Programs, "srrctl"), "/usr/bin/srrctl", 0o755),
	}
	for _, unit := range []string{"srrd.service", "srr-witness.service", "srr.slice"} {
		errs = append(errs, h.install("contrib/systemd/"+unit, "/usr/lib/systemd/system/"+unit, 0o644))
	}
	return errors.Join(errs...)
}

func (j *journey) foundCluster(ctx context.Context, tolerance time.Duration) error {
	const found = `srrd init --yes --shared --cluster shop --peers n1=192.0.2.1,n2=192.0.2.2 --tolerance %v
		systemctl enable --now srrd`
	return j.join(ctx, j.standby, fmt.Sprintf(found, tolerance), "srrctl status | grep '2 of 2 nodes up'")
}

func (j *journey) addWitness(ctx context.Context) error {
	const add = "srrctl node add client=192.0.2.200 --witness --yes"
	return j.join(ctx, j.client, add, "srrctl quorum | grep '3 of 3 voters'")
}

// join runs on h the command that the script invite prints, and waits until the script joined succeeds.
func (j *journey) join(ctx context.Context, h *host, invite, joined string) error {
	out, err := j.active.output(ctx, commandTimeout, invite)
	if err != nil {
		return err
	}
	if err := h.run(ctx, joinCommand.FindString(out)); err != nil {
		return err
	}
	return patience.Wait(ctx, h.name+" to join", func() error { return j.active.run(ctx, joined) })
}

// follow runs the commands of an application's section, and applies its definition.
func (j *journey) follow(ctx context.Context, a *application) error {
	commands := []command{{j.client, a.prepare}}
	for _, h := range []*host{j.active, j.standby} {
		commands = append(commands, command{h, a.configure})
		if a.disk != "" {
			commands = append(commands, command{h, "name=" + a.disk + "\n" + diskScript})
		}
		for _, step := range a.commands {
			script := step.Text
			if copiesData := len(step.Hosts) == 1; copiesData {
				script = fmt.Sprintf("systemctl start /srv/%s\n%ssystemctl stop /srv/%[1]s", a.disk, script)
			}
			if slices.Contains(step.Hosts, h.name) {
				commands = append(commands, command{h, script})
			}
		}
	}
	definition := mirror.ReplaceAllString(a.definition.Text, "unit: srv-$1.mount, exclusion: strict")
	if err := os.WriteFile(j.active.machine.Path(a.definition.File), []byte(definition), 0o644); err != nil {
		return err
	}
	return inOrder(ctx, append(commands, command{j.active, "srrctl config apply --yes " + a.definition.File})...)
}

// startApplications follows the page, and stores the clients' data.
func (j *journey) startApplications(ctx context.Context) error {
	if err := j.standby.run(ctx, "srrctl drain"); err != nil { // all services start on the same node
		return err
	}
	j.each(func(a *application) error { return j.follow(ctx, a) })
	j.await(ctx, func(a *application) error { return j.active.runs(ctx, a) })
	j.each(func(a *application) error {
		return inOrder(ctx, command{j.active, a.admit}, command{j.client, a.store})
	})
	// The next boot starts whatever the page has left enabled. A part of the page would leave too much.
	enable := "systemctl set-default multi-user.target"
	if len(j.remaining()) < len(catalog) {
		enable = "systemctl add-wants basic.target lan srrd"
	}
	return inOrder(ctx, command{j.active, enable}, command{j.standby, enable}, command{j.standby, "srrctl undrain"})
}
