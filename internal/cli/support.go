package cli

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"time"

	"github.com/spf13/cobra"

	"srr/internal/api"
	"srr/internal/api/client"
	"srr/internal/base/redact"
	"srr/internal/base/version"
	"srr/internal/status/diagnosis"
)

func (a *app) support() *cobra.Command {
	var path string
	cmd := &cobra.Command{
		Use: "support [FILE]", Short: "Write an archive for a bug report",
		Long: `Collects the versions, state, events, check results and findings of doctor from all
reachable servers, and the shared definitions. From this host, it adds the configuration,
the daemon's log, and the neighbors, addresses and routes known to FRR and the kernel.
If srrd is not running, the archive has only the data of this host.

Command arguments, the values of parameters and all parts of URLs except the host are
removed from the configuration and the definitions, and keys and passwords from FRR's
configuration. The archive contains the names and addresses of your hosts, so review it
before you send it.`,
		Example: `  srrctl support`,
		Args:    args("[FILE]"),
		RunE: func(cmd *cobra.Command, given []string) error {
			name := "srr-support-" + a.Now().UTC().Format("20060102-150405") + ".tar.gz"
			if len(given) > 0 {
				name = given[0]
			}
			f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
			if err != nil {
				return err
			}
			r := &supportArchive{now: a.Now(), out: gzip.NewWriter(f)}
			r.tar = tar.NewWriter(r.out)
			a.collect(cmd.Context(), r, path)
			if err := errors.Join(r.err, r.tar.Close(), r.out.Close(), f.Close()); err != nil {
				return errors.Join(err, os.Remove(name))
			}
			a.print.line(text(name + " is written. It contains the names and addresses of your hosts: review it before you send it."))
			return nil
		},
	}
	cmd.Flags().StringVar(&path, "config", "/etc/srr/srr.yaml", "configuration `FILE` of srrd; the conf.d directory next to it is also included")
	return cmd
}

// supportArchive is the archive being written. An item that cannot be collected becomes a file with the error.
type supportArchive struct {
	now time.Time
	out *gzip.Writer
	tar *tar.Writer
	err error
}

func (r *supportArchive) add(name string, data []byte, err error) {
	if err != nil {
		name, data = name+".missing", append(data, "\n"+err.Error()+"\n"...)
	}
	excerpt := sharedErrorInText
	if filepath.Ext(name) == ".json" {
		excerpt = sharedErrorInJSON
	}
	data = excerpt.ReplaceAll(data, []byte("$1 …"))
	if r.err == nil {
		r.err = r.tar.WriteHeader(&tar.Header{Name: "srr-support/" + name, Mode: 0o600, Size: int64(len(data)), ModTime: r.now})
	}
	if r.err == nil {
		_, r.err = r.tar.Write(data)
	}
}

// An error in a shared definition may quote its values, and appears in alarms, events and the log. Only its position
// is kept.
const sharedPosition = `(shared (?:settings|(?:service|group)/[\w-]+):\d+:\d+:)`

var (
	sharedErrorInText = regexp.MustCompile(sharedPosition + `.*`)
	sharedErrorInJSON = regexp.MustCompile(sharedPosition + `(?:[^"\\]|\\.)*`)
)

// json adds a response of srrd.
func (r *supportArchive) json(name string, value any, err error) {
	var b bytes.Buffer
	if err == nil {
		err = writeJSON(&b, value, "  ")
	}
	r.add(name+".json", b.Bytes(), err)
}

// collectTimeout applies to each item separately.
const collectTimeout = 20 * time.Second

func (a *app) collect(ctx context.Context, r *supportArchive, path string) {
	r.add("srrctl.txt", []byte(version.Version()+"\n"), nil)
	a.collectServer(ctx, r, "", a.client)
	a.collectCluster(ctx, r)
	more, _ := filepath.Glob(filepath.Join(filepath.Dir(path), "conf.d", "*.yaml")) // the pattern is valid
	for _, file := range append([]string{path}, more...) {
		text, err := os.ReadFile(file)
		if err == nil {
			text, err = redact.File(text)
		}
		r.add("config/"+filepath.Base(file), text, err)
	}
	for name, argv := range hostCommands {
		ctx, cancel := context.WithTimeout(ctx, collectTimeout)
		out, err := exec.CommandContext(ctx, argv[0], argv[1:]...).CombinedOutput()
		cancel()
		r.add(name, secretLine.ReplaceAll(out, []byte("$1 …")), err)
	}
}

// collectCluster adds the shared definitions and the other servers.
func (a *app) collectCluster(ctx context.Context, r *supportArchive) {
	s, err := snapshotInTime(ctx, a.client)
	if err != nil {
		r.add("servers", nil, err)
		return
	}
	if s.Shared != nil {
		a.collectDefinitions(ctx, r)
	}
	for i := range s.Nodes {
		n := &s.Nodes[i]
		if n.Self {
			continue
		}
		dir := "servers/" + url.PathEscape(n.Title())
		c, err := a.clientOf(&s, n)
		if err == nil {
			_, err = snapshotInTime(ctx, c) // A server that hangs costs one timeout, not one for each item.
		}
		if err != nil {
			r.add(dir, nil, err)
			continue
		}
		a.collectServer(ctx, r, dir+"/", c)
	}
}

func (a *app) collectDefinitions(ctx context.Context, r *supportArchive) {
	ctx, cancel := context.WithTimeout(ctx, collectTimeout)
	defer cancel()
	all, err := a.client.SharedDocuments(ctx, "")
	if err != nil {
		r.add("definitions", nil, err)
		return
	}
	for _, d := range all.Documents {
		text, err := redact.File([]byte(d.Text))
		r.add("definitions/"+d.Name+".yaml", text, err)
	}
}

// collectServer adds the responses of one srrd.
func (a *app) collectServer(ctx context.Context, r *supportArchive, dir string, c *client.Client) {
	ask := func(name string, get func(ctx context.Context) (any, error)) {
		ctx, cancel := context.WithTimeout(ctx, collectTimeout)
		defer cancel()
		value, err := get(ctx)
		r.json(dir+name, value, err)
	}
	ask("about", func(ctx context.Context) (any, error) { return c.About(ctx) })
	ask("snapshot", func(ctx context.Context) (any, error) { return c.Snapshot(ctx) })
	status, err := a.statusText(ctx, c)
	r.add(dir+"status.txt", status, err)
	ask("doctor", func(ctx context.Context) (any, error) { return c.Doctor(ctx) })
	ask("lsdb", func(ctx context.Context) (any, error) { return c.LSDB(ctx, api.LSDBQuery{}) })
	ask("quorum", func(ctx context.Context) (any, error) { return c.Quorum(ctx) })
	ask("checks", func(ctx context.Context) (any, error) { return allCheckRuns(ctx, c) })
	ask("availability", func(ctx context.Context) (any, error) { return c.Served(ctx) })
	ask("events", func(ctx context.Context) (any, error) {
		all := []api.Event{}
		for e, err := range c.Events(ctx, api.EventQuery{Limit: 20000}) {
			if err != nil {
				return nil, err
			}
			all = append(all, e)
		}
		return all, nil
	})
}

func snapshotInTime(ctx context.Context, c *client.Client) (api.Snapshot, error) {
	ctx, cancel := context.WithTimeout(ctx, collectTimeout)
	defer cancel()
	return c.Snapshot(ctx)
}

// statusText returns the output of srrctl status.
func (a *app) statusText(ctx context.Context, c *client.Client) ([]byte, error) {
	s, err := snapshotInTime(ctx, c)
	if err != nil {
		return nil, err
	}
	var b bytes.Buffer
	p := printer{w: &b, zone: a.print.zone}
	p.printStatus(&s, diagnosis.Problems(&s))
	return b.Bytes(), nil
}

// allCheckRuns returns the recent check results of each local service, by name.
func allCheckRuns(ctx context.Context, c *client.Client) (map[string][]api.CheckRun, error) {
	now, err := c.Snapshot(ctx)
	if err != nil {
		return nil, err
	}
	all := map[string][]api.CheckRun{}
	for _, s := range now.Services {
		if !s.Local {
			continue
		}
		all[s.Name], err = c.CheckRuns(ctx, s.Name)
		if err != nil {
			return nil, err
		}
	}
	return all, nil
}

// hostCommands maps archive files to the commands whose output they contain.
var hostCommands = map[string][]string{
	"host/system.txt":    {"cat", "/etc/os-release", "/proc/version", "/proc/loadavg", "/proc/meminfo"},
	"host/addresses.txt": {"ip", "-d", "address"},
	"host/routes.txt":    {"ip", "route", "show", "table", "all"},
	"host/log.txt":       {"journalctl", "--no-pager", "-o", "short-iso-precise", "-n", "20000", "-u", "srrd", "-u", "srr-witness", "-u", "srr_*.scope", "-u", "frr"},
	"host/unit.txt":      {"systemctl", "show", "srrd", "srr-witness", "frr"},
	"frr/config.txt":     {"vtysh", "-c", "show running-config"},
	"frr/ospf.txt": {
		"vtysh", "-c", "show version", "-c", "show ip ospf", "-c", "show ip ospf neighbor", "-c", "show ip ospf interface",
		"-c", "show ip ospf database", "-c", "show ip route summary",
	},
	"frr/bfd.txt": {"vtysh", "-c", "show bfd peers brief"}, // fails where bfdd does not run
}

// secretLine matches lines that may contain a secret, and captures the prefix that is safe to show. The first keyword
// counts, because a password may itself contain the word "password".
var secretLine = regexp.MustCompile(`(?m)^(.*?(?:` +
	// These are keys and passwords in a configuration of FRR.
	`\b(?:message-digest-key \d+ md5|authentication[- ]key|authentication string|nhrp authentication|tcp-md5-auth|key-string|password|secret)\b` +
	// srrd quotes configuration errors: after the position, and in an excerpt of the file.
	`|\.yaml:\d+:\d+:| \d+ \|` +
	// systemd shows the variables of a unit.
	`|^Environment=)).*`)
