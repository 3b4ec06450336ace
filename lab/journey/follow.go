package journey

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"srr/lab/manual"
	"srr/lab/poll"
)

// phaseLimit detects a section that hangs. One with a reboot can take a quarter of an hour beside busy loops.
const phaseLimit = 25 * time.Minute

// hook runs around a section: manual actions that the page asks of the reader, such as cutting the power, and checks.
// Either function may be nil.
type hook struct {
	before, after func(context.Context) error
	endsShort     bool // the short form ends with this section
}

// unmatched fails if the page lacks a section that has a hook, as after a renaming.
func unmatched(sections []manual.Section, hooks map[string]hook) error {
	for _, title := range slices.Sorted(maps.Keys(hooks)) {
		if !slices.ContainsFunc(sections, func(s manual.Section) bool { return s.Title == title }) {
			return fmt.Errorf("the tutorial has no section %q with steps: restore it, or change the journey", title)
		}
	}
	return nil
}

// Sections of the PostgreSQL tutorial.
const (
	// The reader chooses one of these two.
	storageSection = "Add a storage witness"
	hostSection    = "Add a witness host"
	// lastSetup completes the cluster.
	lastSetup = "Start PostgreSQL"
)

// readTutorial reads that tutorial as a reader does who chooses the witness host.
func readTutorial(page string) ([]manual.Section, error) {
	sections, err := manual.Read(page)
	return slices.DeleteFunc(sections, titled(storageSection)), err
}

// titled matches the sections with a title.
func titled(title string) func(manual.Section) bool {
	return func(s manual.Section) bool { return s.Title == title }
}

// setupSections reads that tutorial up to lastSetup, which must be among the hooks.
func setupSections(page string, hooks map[string]hook) ([]manual.Section, error) {
	sections, err := readTutorial(page)
	if err == nil {
		err = unmatched(sections, hooks)
	}
	if err != nil {
		return nil, err
	}
	return sections[:1+slices.IndexFunc(sections, func(s manual.Section) bool { return s.Title == lastSetup })], nil
}

// follow carries out all sections in their order.
func (s *site) follow(ctx context.Context, sections []manual.Section, hooks map[string]hook) error {
	for _, section := range sections {
		h := hooks[section.Title]
		work := []func(context.Context) error{h.before}
		for _, step := range section.Steps {
			work = append(work, func(ctx context.Context) error { return s.step(ctx, step) })
		}
		work = append(work, h.after)
		if section.Title == lastSetup {
			work = append(work, s.monitorStatus("postgres"), s.green)
		}
		if err := s.phase(ctx, section.Title, work...); err != nil || h.endsShort && s.Short {
			return err
		}
	}
	return nil
}

// phase does its work within phaseLimit, and prints how long that took.
func (s *site) phase(ctx context.Context, title string, work ...func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, phaseLimit)
	defer cancel()
	began := time.Now()
	fmt.Fprintf(s.transcript, "\n## %s\n", title)
	s.disturb()()
	for _, f := range work {
		if f == nil {
			continue
		}
		if err := f(ctx); err != nil {
			return fmt.Errorf("%s: %w", title, err)
		}
	}
	fmt.Fprintf(s.Out, "%4.0f s  %s\n", time.Since(began).Seconds(), title)
	return nil
}

// step carries out a step on its hosts in parallel. A command gets one attempt, as from a reader.
func (s *site) step(ctx context.Context, step manual.Step) error {
	var all errgroup.Group
	for _, name := range step.Hosts {
		all.Go(func() error {
			if err := s.stepOn(ctx, name, step); err != nil {
				return fmt.Errorf("%s on %s: %w", step.Place, name, err)
			}
			return nil
		})
	}
	return all.Wait()
}

func (s *site) stepOn(ctx context.Context, name string, step manual.Step) (err error) {
	h := s.hosts[name]
	switch {
	case h == nil:
		return errors.New("the journey has no such host")
	case step.Action == manual.Write:
		_, err = h.RunWith(ctx, strings.NewReader(step.Text), "tee", step.File)
	case step.Action == manual.Append:
		_, err = h.RunWith(ctx, strings.NewReader(step.Text), "tee", "-a", step.File)
	case step.Action == manual.Wait:
		err = s.await(ctx, name, step.Text, step.Until)
	case step.Action == manual.WaitGone:
		err = s.awaitOutput(ctx, name, step.Text, step.Until, false)
	case strings.Contains(step.Text, joinCommand):
		err = s.join(ctx, name, step.Text)
	case step.Text == "systemctl reboot\n" && s.guests[name] != nil:
		// The shutdown may end the agent before it responds. If the command failed, the guest stays up.
		_, failed := s.shell(ctx, name, step.Text)
		if err = s.guests[name].AwaitReset(ctx); err != nil {
			return errors.Join(err, failed)
		}
		err = s.powerOn(ctx, name)
	default:
		_, err = s.shell(ctx, name, step.Text)
	}
	return err
}

// shell runs a script as root, up to the first line that fails, and records it in the transcript.
func (s *site) shell(ctx context.Context, name, script string) (string, error) {
	defer s.disturb()()
	return s.query(ctx, name, script)
}

// query is shell for a script that changes nothing.
func (s *site) query(ctx context.Context, name, script string) (string, error) {
	const prelude = "exec 2>&1; cd /root; set -eo pipefail\n"
	began := time.Now()
	out, err := s.hosts[name].RunWith(ctx, nil, "bash", "-c", prelude+script)
	said := out
	if err != nil {
		said = err.Error() + "\n"
	}
	fmt.Fprintf(s.transcript, "%s (%.1f s) %s# %s\n%s",
		began.Format(time.TimeOnly), time.Since(began).Seconds(), name, strings.TrimSpace(script), said)
	return out, err
}

// on runs a script once.
func (s *site) on(name, script string) task {
	return func(ctx context.Context) error {
		if _, err := s.shell(ctx, name, script); err != nil {
			return fmt.Errorf("%s# %s: %w", name, strings.TrimSpace(script), err)
		}
		return nil
	}
}

// await repeats a command until it prints a text, whatever its exit status.
func (s *site) await(ctx context.Context, name, command, text string) error {
	return s.awaitOutput(ctx, name, command, text, true)
}

// awaitOutput rests for as long as the last attempt took, which leaves a slow guest the CPU time for what is awaited.
func (s *site) awaitOutput(ctx context.Context, name, command, text string, present bool) error {
	const longestRest = 30 * time.Second
	var took time.Duration
	return poll.Until(ctx, time.Second, func() error {
		if err := poll.Sleep(ctx, min(took, longestRest)); err != nil {
			return err
		}
		began := time.Now()
		out, err := s.query(ctx, name, command+" || true")
		took = time.Since(began)
		switch {
		case err != nil || strings.Contains(out, text) == present:
			return err
		case present:
			return fmt.Errorf("%s does not print %q, but:\n%s", command, text, out)
		}
		return fmt.Errorf("%s still prints %q:\n%s", command, text, out)
	})
}

// joinCommand stands in a page for the command that a server has printed.
const joinCommand = "srrctl join TOKEN"

var printedJoin = regexp.MustCompile(`(?m)^\s*(srrctl join \S{20,})$`)

// join runs a script with the join command that was printed last.
func (s *site) join(ctx context.Context, name, script string) error {
	printed, err := os.ReadFile(s.transcript.Name())
	if err != nil {
		return err
	}
	commands := printedJoin.FindAllSubmatch(printed, -1)
	if commands == nil {
		return errors.New("no server has printed a join command")
	}
	_, err = s.shell(ctx, name, strings.Replace(script, joinCommand, string(commands[len(commands)-1][1]), 1))
	return err
}

// dump prints diagnostics for a failure: the state of each host that responds, and its journal.
func (s *site) dump() {
	const state = "srrctl status; srrctl quorum; systemctl --failed; tail -n 30 /var/log/postgresql/*.log; true"
	for _, name := range slices.Sorted(maps.Keys(s.hosts)) {
		ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
		out, err := s.hosts[name].RunWith(ctx, nil, "sh", "-c", "exec 2>&1; "+state)
		cancel()
		if err != nil {
			out = err.Error()
		}
		fmt.Fprintf(s.Out, "---- state of %s\n%s\n---- journal of %[1]s\n%[3]s\n", name, out, s.journal(name))
	}
}

// journal is the end of a host's journal, over all its boots.
func (s *site) journal(name string) string {
	if c, is := s.containers[name]; is {
		return c.Journal()
	}
	text, err := os.ReadFile(s.guests[name].Console())
	if err != nil {
		return err.Error()
	}
	lines := strings.SplitAfter(string(text), "\n")
	return strings.Join(lines[max(0, len(lines)-300):], "")
}
