package systemd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"

	sd "github.com/coreos/go-systemd/v22/dbus"
	"github.com/godbus/dbus/v5"
)

// systemd never repeats the commands of a stop, so those that were killed run again in a transient unit. The enforcer
// spares that unit, like the `stop` of any other agent.

var errCannotRepeat = errors.New("it cannot be repeated")

// repetitionOf names the transient unit, by which the next srrd finds it.
func repetitionOf(s state) string { return "srr_cleanup-" + s.invocation + ".service" }

// repeatKilled repeats the killed cleanups in their original order. One that outlasts ctx is left to the next stop.
func (a *Agent) repeatKilled(ctx context.Context, m members) {
	m = slices.Clone(m)
	slices.SortStableFunc(m, func(x, y state) int { return cmp.Compare(x.changedAt, y.changedAt) })
	for _, s := range m {
		if s.active != "failed" || !a.history.of(s).Killed {
			continue
		}
		succeeded, err := a.bus.repeat(ctx, s)
		isFinal := err == nil || refused(err) || errors.Is(err, errCannotRepeat)
		if !isFinal {
			return
		}
		a.history.noteRepeated(s, succeeded)
		a.bus.discard(ctx, repetitionOf(s))
	}
}

// repeat starts the repetition unless it exists, and waits for its end.
func (b *Bus) repeat(ctx context.Context, of state) (succeeded bool, err error) {
	for {
		s, err := b.state(ctx, repetitionOf(of))
		switch {
		case err != nil:
			return false, err
		case s.load == "not-found":
			if err := b.query(ctx, func(conn *sd.Conn) error { return startRepetition(ctx, conn, of) }); err != nil {
				return false, err
			}
		case s.job == 0 && s.up():
			return b.hasRunLastCommand(ctx, s.id)
		case s.job == 0:
			return false, nil
		}
		if !pause(ctx, awaitEvery) {
			return false, ctx.Err()
		}
	}
}

// hasRunLastCommand is needed because a reload can make systemd skip the remaining commands, and still report success.
func (b *Bus) hasRunLastCommand(ctx context.Context, unit string) (hasRun bool, err error) {
	err = b.query(ctx, func(conn *sd.Conn) error {
		p, err := conn.GetAllPropertiesContext(ctx, unit)
		if commands, _ := p["ExecStart"].([][]any); len(commands) > 0 {
			last := commands[len(commands)-1]
			hasRun = len(last) > codeField && last[codeField] != int32(0)
		}
		return err
	})
	return hasRun, err
}

// discard unloads a transient unit that has ended. One that remains does no harm.
func (b *Bus) discard(ctx context.Context, unit string) {
	_ = b.query(ctx, func(conn *sd.Conn) error {
		_, _ = conn.StopUnitContext(ctx, unit, "replace", nil)
		return conn.ResetFailedUnitContext(ctx, unit)
	})
}

func startRepetition(ctx context.Context, conn *sd.Conn, of state) error {
	p, err := conn.GetAllPropertiesContext(ctx, of.id)
	if err != nil {
		return err
	}
	commands := append(unfinished(p["ExecStopEx"]), unfinished(p["ExecStopPostEx"])...)
	plain := asExecStart(commands)
	if len(plain) == 0 || !hasPlainContext(p) {
		return errCannotRepeat
	}
	settings := append(copyContext(p),
		sd.PropDescription("Repeated cleanup of "+of.id),
		sd.PropType("oneshot"),
		sd.PropRemainAfterExit(true),
		sd.PropConflicts(of.id), // a start of the unit ends the repetition first
		sd.PropBefore(of.id),
		newProperty("DefaultDependencies", false),
		newProperty("TimeoutStartUSec", of.stops),
		newProperty("ExecStart", plain),
	)
	_, err = conn.StartTransientUnitContext(ctx, repetitionOf(of), "fail", settings, nil)
	return err
}

func newProperty(name string, value any) sd.Property {
	return sd.Property{Name: name, Value: dbus.MakeVariant(value)}
}

// commandLine is an element of ExecStopEx.
type commandLine struct {
	Path             string
	Arguments, Flags []string
}

// plainCommand is an element of ExecStart.
type plainCommand struct {
	Path           string
	Arguments      []string
	IgnoresFailure bool
}

// asExecStart returns nil if a command has another prefix than "-". That would need ExecStartEx, whose commands
// systemd 252 drops from a transient unit when it reloads.
func asExecStart(commands []commandLine) (all []plainCommand) {
	for _, c := range commands {
		ignoresFailure := slices.Equal(c.Flags, []string{"ignore-failure"})
		if len(c.Flags) > 0 && !ignoresFailure {
			return nil
		}
		all = append(all, plainCommand{c.Path, c.Arguments, ignoresFailure})
	}
	return all
}

// unfinished returns the first command of a setting that has failed, and those that systemd has skipped after it.
func unfinished(setting any) (rest []commandLine) {
	commands, _ := setting.([][]any)
	for _, fields := range commands {
		var c commandLine
		if len(fields) <= statusField || dbus.Store(fields[:3], &c.Path, &c.Arguments, &c.Flags) != nil {
			return nil
		}
		hasFailed := fields[statusField] != int32(0) && !slices.Contains(c.Flags, "ignore-failure")
		if hasFailed || len(rest) > 0 {
			rest = append(rest, c)
		}
	}
	return rest
}

var (
	copiedSettings = []string{"User", "Group", "SupplementaryGroups", "UMask", "Environment", "WorkingDirectory"}
	// neutralSetting matches the settings that do not change what a command does.
	neutralSetting = regexp.MustCompile(`^(Exec(Condition|Start|Reload|Stop).*|Type|RemainAfterExit|GuessMainPID|` +
		`NotifyAccess|Standard(Output|Error)|IgnoreSIGPIPE|SuccessExitStatus|Nice|TasksMax|` +
		`(Restart|Timeout|Kill|Send|Syslog|StartLimit|Limit|OOM).*)$`)
)

// copyContext returns the settings under which a unit's commands run.
func copyContext(p map[string]any) (settings []sd.Property) {
	if dir, _ := p["WorkingDirectory"].(string); strings.HasPrefix(dir, "!") { // how systemd shows the prefix "-"
		p["WorkingDirectory"] = "-" + dir[1:]
	}
	for _, name := range copiedSettings {
		if value := p[name]; value != nil && value != "" {
			settings = append(settings, newProperty(name, value))
		}
	}
	type environmentFile struct {
		Path     string
		Optional bool
	}
	var files []environmentFile
	rows, _ := p["EnvironmentFiles"].([][]any)
	for _, row := range rows {
		files = append(files, environmentFile{fmt.Sprint(row[0]), row[1] == true})
	}
	return append(settings, newProperty("EnvironmentFiles", files))
}

// hasPlainContext reports whether copyContext covers the unit's files. Outside its sandbox, such as RootDirectory=, a
// command could do damage, or succeed without having cleaned up.
func hasPlainContext(p map[string]any) bool {
	fragment, _ := p["FragmentPath"].(string)
	dropIns, _ := p["DropInPaths"].([]string)
	for _, file := range append(dropIns, fragment) {
		text, err := os.ReadFile(file)
		if err != nil || slices.ContainsFunc(serviceSettings(string(text)), isLostInCopy) {
			return false
		}
	}
	return true
}

func isLostInCopy(setting string) bool {
	isCopied := setting == "EnvironmentFile" || slices.Contains(copiedSettings, setting)
	return !isCopied && !neutralSetting.MatchString(setting)
}

// serviceSettings returns the names in the section [Service] of a unit file (systemd.syntax(7)).
func serviceSettings(text string) (names []string) {
	var section string
	var continues bool
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		name, _, isSetting := strings.Cut(line, "=")
		switch {
		case strings.HasPrefix(line, "#"), strings.HasPrefix(line, ";"):
			continue
		case continues:
		case strings.HasPrefix(line, "["):
			section = line
		case isSetting && section == "[Service]":
			names = append(names, strings.TrimSpace(name))
		}
		continues = strings.HasSuffix(line, `\`)
	}
	return names
}
