package systemd

import (
	"context"
	"path"
	"slices"
	"strings"
	"time"

	"srr/internal/agent"
)

// filesRereadAfter is rereadAfter for the comparison of files, which is less urgent than the preflight.
const filesRereadAfter = 30 * time.Minute

// unitFiles is what configures a unit, its parts, and the services that it triggers. Unlike the prerequisites, that does
// not depend on which units are active, so it is the same on a standby.
type unitFiles struct {
	definition // only tells when to read again
	units      []agent.Files
}

// Files implements agent.FileUser.
func (a *Agent) Files(ctx context.Context) ([]agent.Files, error) {
	if f := a.files.Load(); f != nil && f.current(filesRereadAfter) {
		return f.units, nil
	}
	ctx, cancel := context.WithTimeout(ctx, readLimit)
	defer cancel()
	f := &unitFiles{definition: definition{read: time.Now(), versions: map[string]int64{}}}
	if err := f.addUnit(ctx, a.bus, a.unit, map[string]bool{}); err != nil {
		return nil, err
	}
	a.files.Store(f)
	return f.units, nil
}

func (f *unitFiles) addUnit(ctx context.Context, b *Bus, unit string, seen map[string]bool) error {
	seen[unit] = true
	b.urgent.yield(ctx)
	p, err := b.readDefinition(ctx, unit)
	if err != nil {
		return err
	}
	f.watchLoaded(unit, p)
	f.watch(templateName(unit))
	files := filesOf(unit, p)
	pulls, parts := dependencies(p)
	parts = append(parts, triggeredServices(p)...)
	for _, pulled := range slices.Sorted(slices.Values(pulls)) {
		if dir := MountPoint(pulled); len(dir) > 0 && path.Clean(dir) != "/" {
			files.Mounts = append(files.Mounts, dir)
		}
		if seen[pulled] || !slices.Contains(parts, pulled) {
			continue
		}
		if err := f.addUnit(ctx, b, pulled, seen); err != nil {
			return err
		}
	}
	f.units = append(f.units, files)
	return nil
}

// filesOf converts the properties of a unit.
func filesOf(unit string, p map[string]any) agent.Files {
	text := func(name string) string { v, _ := p[name].(string); return v }
	list := func(name string) []string { v, _ := p[name].([]string); return v }
	rows := func(name string) [][]any { v, _ := p[name].([][]any); return v }
	f := agent.Files{
		Definitions:      []string{text("FragmentPath"), text("SourcePath")},
		DropIns:          list("DropInPaths"),
		Environment:      list("Environment"),
		WorkingDirectory: strings.TrimLeft(text("WorkingDirectory"), "!-"),
	}
	for _, name := range []string{unit, templateName(unit)} { // also what systemd has not loaded yet
		local := "/etc/systemd/system/" + name
		f.Definitions = append(f.Definitions, local, local+".d/*.conf")
	}
	if p["DynamicUser"] != true {
		f.User = text("User")
		f.Group = text("Group")
		f.Name, _, _ = strings.Cut(strings.TrimSuffix(unit, path.Ext(unit)), "@")
		f.PIDFile = text("PIDFile")
	}
	for _, row := range rows("EnvironmentFiles") { // path, optional
		name, _ := row[0].(string)
		f.EnvironmentFiles = append(f.EnvironmentFiles, name)
	}
	if text("RootDirectory") != "" || text("RootImage") != "" {
		return f // its /etc is not the host's
	}
	for _, step := range []string{"Condition", "StartPre", "Start", "StartPost", "Reload", "Stop", "StopPost"} {
		for _, row := range rows("Exec" + step) { // path, arguments, …
			words, _ := row[1].([]string)
			f.Words = append(f.Words, words...)
		}
	}
	return f
}

// templateName returns the template of an instance, and any other unit itself.
func templateName(unit string) string {
	if prefix, _, isInstance := strings.Cut(unit, "@"); isInstance {
		return prefix + "@" + path.Ext(unit)
	}
	return unit
}
