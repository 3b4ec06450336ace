package config

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"srr/internal/config/sketch"
)

// ErrInvalid is returned by Check after it has printed every problem.
var ErrInvalid = errors.New("the configuration is not valid")

// Check implements check-config: it prints a summary of the configuration at path to out, or prints every problem and
// returns ErrInvalid. Others are further checks of a valid configuration against the host; their errors are returned,
// and they may add warnings.
func Check(ctx context.Context, path string, prober Prober, out io.Writer, others ...func(*Config) error) error {
	c, err := Load(ctx, path, Source{Prober: prober})
	if err != nil {
		fmt.Fprintln(out, err)
		n := 1
		if problems, ok := errors.AsType[Problems](err); ok {
			n = len(problems)
		}
		return fmt.Errorf("check %s: %w: %s", path, ErrInvalid, count(n, "problem"))
	}
	for _, check := range others {
		err = errors.Join(err, check(c))
	}
	found := "no problem found"
	if n := len(c.Warnings); n > 0 {
		found = count(n, "warning")
	}
	if err != nil {
		found = "but it conflicts with this host's setup"
	}
	is, has := fmt.Sprintf("router ID %s", c.RouterID), count(len(c.Services), "service")
	if c.Witness() {
		is, has = "a witness", fmt.Sprintf("one of %d voters", len(c.Quorum.Voters))
	}
	sources := count(len(c.Files), "file")
	if c.Shared != nil {
		sources += " and " + count(len(c.Shared.Documents), "shared document")
	}
	fmt.Fprintf(out, "cluster %s, node %s (%s): %s in %s, %s\n", c.Cluster, c.Name, is, has, sources, found)
	for _, name := range slices.Sorted(maps.Keys(c.Shadowed)) {
		fmt.Fprintf(out, "%s: overrides %s\n", c.Shadowed[name], sharedLabel(name))
	}
	if len(c.Warnings) > 0 {
		fmt.Fprintln(out, c.Warnings)
	}
	for i := range c.Services {
		fmt.Fprintln(out, "  "+c.Services[i].summary())
	}
	return err
}

func (s *Service) summary() string {
	parts := []string{s.Name + ":"}
	if s.Resource() {
		parts = append(parts, "resource,")
	} else {
		parts = append(parts, list(s.configuredAddresses())+",")
	}
	parts = append(parts, s.Unit().String()+",", "preference", fmt.Sprint(s.Preference)+",")
	if s.Priority != 0 { // keepalived users may mean the preference
		parts = append(parts, "priority", fmt.Sprint(s.Priority), "(sets the start order, not the node),")
	}
	if s.Agent.Kind != "" {
		parts = append(parts, s.Agent.Kind+",")
	}
	if s.HasCheck {
		return strings.Join(append(parts, "check", string(s.Check.Kind), "every", s.CheckInterval.String()), " ")
	}
	return strings.Join(append(parts, "not checked"), " ")
}

func count(n int, what string) string {
	if n != 1 {
		what += "s"
	}
	return fmt.Sprintf("%d %s", n, what)
}

// HowToCheck returns the command that validates a configuration file.
func HowToCheck(file string) string {
	if file == DefaultPath {
		return "srrd check-config"
	}
	return "srrd check-config --config " + sketch.ShellQuote(file)
}
