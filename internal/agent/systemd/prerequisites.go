package systemd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"srr/internal/agent"

	sd "github.com/coreos/go-systemd/v22/dbus"
)

// rereadAfter is how long the definition of a unit is reused while its unit files are unchanged. To query
// it costs far more than to test the files that it names.
const rereadAfter = 5 * time.Minute

// readLimit bounds the query of a definition, which goes on when the preflight is overdue. On a slow host another
// attempt would be no faster, and would keep systemd busy for ever.
const readLimit = 2 * time.Minute

// searchPath is where systemd looks for a program that is given by its name alone (systemd.service(5)).
var searchPath = []string{"/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin"}

// prerequisites validates what the start of a unit needs besides the unit itself: its programs and environment files,
// and the units that it requires, with theirs. It is not for concurrent use.
type prerequisites struct {
	bus    *Bus
	unit   string
	mounts agent.Mounts // of the service's group

	known *definition // nil: it must be read
}

// definition is what systemd has reported of a unit and of the units that start with it.
type definition struct {
	read     time.Time
	versions map[string]int64 // of the unit files, by path
	pending  bool             // a unit file has changed, and systemd has not been reloaded
	files    []startFile
	group    agent.Mounts // of the service's group
	mounts   agent.Mounts // those, and all others whose files only a start provides
	fault    error
}

// startFile is a file that the start of a unit reads or executes.
type startFile struct {
	unit, setting, path string
}

const environmentFile = "EnvironmentFile"

func (p *prerequisites) validate(ctx context.Context) error {
	if d := p.known; d != nil && d.current(rereadAfter) && d.verify() == nil {
		return nil
	}
	p.known = nil
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), readLimit)
	defer cancel()
	d := &definition{read: time.Now(), versions: map[string]int64{}, group: p.mounts, mounts: append(agent.Mounts{"/run"}, p.mounts...)}
	release := p.bus.urgent.take()
	err := d.add(ctx, p.bus, p.unit, map[string]bool{p.unit: true})
	release()
	if err != nil {
		return &agent.Unvalidated{Why: "query systemd: " + err.Error()}
	}
	p.known = d
	return d.verify()
}

func (d *definition) current(maxAge time.Duration) bool {
	for path, version := range d.versions {
		if fileVersion(path) != version {
			return false
		}
	}
	return !d.pending && time.Since(d.read) < maxAge
}

func fileVersion(path string) int64 {
	info, err := os.Lstat(path)
	if err != nil {
		return 0
	}
	return info.ModTime().UnixNano()
}

// watch notes the versions of a unit's files, and of the places where `systemctl edit` and `mask` write.
func (d *definition) watch(unit string, paths ...string) {
	for _, dir := range []string{"/etc/systemd/system/", "/run/systemd/system/"} {
		paths = append(paths, dir+unit, dir+unit+".d")
	}
	for _, path := range paths {
		d.versions[path] = fileVersion(path)
	}
}

// watchLoaded is watch for the files that the properties of a unit name.
func (d *definition) watchLoaded(unit string, p map[string]any) {
	fragment, _ := p["FragmentPath"].(string)
	dropIns, _ := p["DropInPaths"].([]string)
	d.watch(unit, append([]string{fragment}, dropIns...)...)
	d.pending = d.pending || p["NeedDaemonReload"] == true || p["LoadState"] != "loaded"
}

// add reads a unit, and then the units without which its start fails or achieves nothing.
func (d *definition) add(ctx context.Context, b *Bus, unit string, seen map[string]bool) error {
	p, err := b.readDefinition(ctx, unit)
	if err != nil {
		return err
	}
	list := func(name string) []string { v, _ := p[name].([]string); return v }
	d.watchLoaded(unit, p)
	d.files = append(d.files, startFiles(unit, p)...)

	pulls, parts := dependencies(p)
	for _, pulled := range pulls {
		if dir := MountPoint(pulled); dir != "" && !mounted(ctx, b, pulled) {
			d.mounts = append(d.mounts, dir)
		}
	}
	required := slices.Concat(list("Requires"), list("BindsTo"))
	if len(seen) == 1 { // the configured unit: a socket, timer or path unit is useless without its service
		required = append(required, triggeredServices(p)...)
	}
	names := slices.DeleteFunc(pulls, func(name string) bool {
		skip := seen[name] || !slices.Contains(required, name) && !slices.Contains(parts, name)
		seen[name] = seen[name] || !skip
		return skip
	})
	if len(names) == 0 {
		return nil
	}
	listed, err := b.list(ctx, names)
	if err != nil {
		return err
	}
	for _, other := range listed {
		d.watch(other.Name)
		switch {
		case other.ActiveState == "active" && !slices.Contains(parts, other.Name): // it is not started again
		case d.groupMounts(other.Name): // its mount unit exists only while it is mounted
		case other.LoadState == "loaded":
			if err := d.add(ctx, b, other.Name, seen); err != nil {
				return err
			}
		case d.fault == nil && slices.Contains(required, other.Name):
			d.fault = fmt.Errorf("unit %s requires %s, which is %s", unit, other.Name, other.LoadState)
		}
	}
	return nil
}

// readTurns limits the concurrent queries of definitions. systemd serves requests in order, also those whose caller has
// given up: a thousand at once would delay probes and starts, and time out again and again.
var readTurns = make(chan struct{}, 2)

func (b *Bus) readDefinition(ctx context.Context, unit string) (p map[string]any, err error) {
	select {
	case readTurns <- struct{}{}:
		defer func() { <-readTurns }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	b.enclosing.yield(ctx)
	err = b.query(ctx, func(conn *sd.Conn) (err error) {
		p, err = conn.GetAllPropertiesContext(ctx, unit)
		return err
	})
	return p, err
}

// groupMounts reports whether the unit stands for a mount that another member of the group makes.
func (d *definition) groupMounts(unit string) bool {
	return slices.ContainsFunc(d.group, func(dir string) bool { return filepath.Clean(dir) == MountPoint(unit) })
}

func mounted(ctx context.Context, b *Bus, unit string) bool {
	listed, err := b.list(ctx, []string{unit})
	return err == nil && len(listed) == 1 && listed[0].ActiveState == "active"
}

// startFiles lists the files without which the start of a unit fails, from its properties.
func startFiles(unit string, p map[string]any) (files []startFile) {
	rows := func(name string) [][]any { v, _ := p[name].([][]any); return v }
	for _, row := range rows("EnvironmentFiles") { // path, optional
		if path, _ := row[0].(string); row[1] == false && !strings.ContainsAny(path, "*?[") {
			files = append(files, startFile{unit, environmentFile, path})
		}
	}
	for _, name := range []string{"RootDirectory", "RootImage", "BindPaths", "BindReadOnlyPaths", "MountImages", "ExtensionImages", "ExtensionDirectories", "ExecSearchPath"} {
		text, _ := p[name].(string)
		if texts, _ := p[name].([]string); text != "" || len(texts) > 0 || len(rows(name)) > 0 {
			return files // the unit finds its programs elsewhere than srrd would
		}
	}
	for _, setting := range []string{"ExecStart", "ExecCondition", "ExecStartPre", "ExecStartPost"} {
		for _, row := range rows(setting) { // path, arguments, failure is ignored, …
			if path, _ := row[0].(string); row[2] == false || setting == "ExecStart" && p["Type"] != "oneshot" {
				files = append(files, startFile{unit, setting, path})
			}
		}
	}
	return files
}

// verify returns the first prerequisite that is not met.
func (d *definition) verify() error {
	for _, f := range d.files {
		if problem := f.problem(); problem != "" && !d.mounts.Hide(f.path) {
			return fmt.Errorf("%s=%s of unit %s %s", f.setting, f.path, f.unit, problem)
		}
	}
	return d.fault
}

// problem is empty if the file is usable.
func (f startFile) problem() string {
	if !filepath.IsAbs(f.path) {
		if slices.ContainsFunc(searchPath, func(dir string) bool {
			return startFile{f.unit, f.setting, filepath.Join(dir, f.path)}.problem() == ""
		}) {
			return ""
		}
		return "is not installed"
	}
	switch info, err := os.Stat(f.path); {
	case errors.Is(err, fs.ErrNotExist):
		return "does not exist"
	case errors.Is(err, fs.ErrPermission): // on NFS, the unit's user may read what root may not
	case err != nil:
		return "cannot be read: " + errors.Unwrap(err).Error()
	case f.setting != environmentFile && (info.IsDir() || info.Mode()&0o111 == 0):
		return "is not executable"
	}
	return ""
}
