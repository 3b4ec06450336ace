package cli

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"srr/internal/api"
	"srr/internal/api/command"
)

// extensions add to a command of the table what only srrctl does, such as a wait for the outcome.
var extensions = map[string][]func(*app, *command.Spec, *cobra.Command){
	"move":            {(*app).moveWaits},
	"restart":         {(*app).followsService},
	"reload":          {(*app).followsService},
	"clear":           {(*app).clearsEverywhere},
	"confirm-stopped": {(*app).confirmsCleanupThere},
	"drain":           {(*app).drainWaits, (*app).takesNode},
	"shutdown":        {(*app).shutdownWaits},
	"undrain":         {(*app).takesNode},
	"maintenance":     {(*app).takesNode},
	"fence":           {(*app).fenceLists},
	"mirror create":   {(*app).resyncWaits, (*app).fillsFromDirectory},
	"mirror add":      {(*app).resyncWaits},
	"mirror discard":  {(*app).resyncWaits},
	"mirror verify":   {(*app).verifyWaits},
}

// declared returns the commands of the table that are below a parent. The parent of the top level is "".
func (a *app) declared(parent string) (commands []*cobra.Command) {
	for _, spec := range command.All {
		first, name, nested := strings.Cut(spec.Words, " ")
		if !nested {
			first, name = "", first
		}
		if first == parent {
			commands = append(commands, a.command(name, spec))
		}
	}
	return commands
}

// command builds the cobra command of a row of the table.
func (a *app) command(name string, spec *command.Spec) *cobra.Command {
	cmd := &cobra.Command{
		Use: strings.TrimSpace(name + " " + spec.Help.Usage), Short: spec.Help.Short, Long: spec.Help.Long, Example: spec.Help.Example,
		Args: args(placeholders(spec)...), ValidArgsFunction: a.completeArguments(spec),
	}
	if name == spec.Words {
		cmd.GroupID = groupService
		if spec.Forms[0].Scope == command.ForNode {
			cmd.GroupID = groupNode
		}
	}
	for i := range spec.Params {
		a.addFlag(cmd, &spec.Params[i])
	}
	if spec.Shared() {
		a.sendsShared(spec, cmd)
	} else {
		a.sends(spec, cmd)
	}
	for _, extend := range extensions[spec.Words] {
		extend(a, spec, cmd)
	}
	return cmd
}

// arguments returns the positional parameters.
func arguments(spec *command.Spec) []command.Param {
	return slices.DeleteFunc(slices.Clone(spec.Params), func(p command.Param) bool { return p.Arg == "" })
}

// placeholders returns the names of the arguments, as args takes them.
func placeholders(spec *command.Spec) (names []string) {
	for _, p := range arguments(spec) {
		names = append(names, p.Arg)
		if p.List {
			names = append(names, "[...]")
		}
	}
	return names
}

func (a *app) addFlag(cmd *cobra.Command, p *command.Param) {
	flags := cmd.Flags()
	if p.FlagPerValue != nil {
		for name, usage := range p.FlagPerValue {
			flags.Bool(name, false, usage)
		}
		cmd.MarkFlagsMutuallyExclusive(slices.Sorted(maps.Keys(p.FlagPerValue))...)
	}
	switch {
	case p.Flag == "":
		return
	case p.Kind == command.Switch:
		flags.BoolP(p.Flag, p.Shorthand, false, p.Usage)
	case p.Kind == command.Duration:
		flags.DurationP(p.Flag, p.Shorthand, p.Default, p.Usage)
	case p.List:
		flags.StringArrayP(p.Flag, p.Shorthand, nil, p.Usage)
	default:
		flags.StringP(p.Flag, p.Shorthand, "", p.Usage)
	}
	flags.Lookup(p.Flag).Hidden = p.Hidden
	if p.Kind != command.Switch {
		_ = cmd.RegisterFlagCompletionFunc(p.Flag, a.completeParam(p))
	}
}

// values reads the arguments and flags of a command. Its errors are usage errors.
func (a *app) values(spec *command.Spec, cmd *cobra.Command, given []string) (command.Values, error) {
	v := command.Values{}
	if a.witness != "" {
		v.Set("node", a.witness)
	}
	for i := range spec.Params {
		p := &spec.Params[i]
		var typed []string
		switch {
		case p.Arg == "":
			typed = flagValues(cmd, p)
		case p.List:
			typed, given = given, nil
		case len(given) > 0:
			typed, given = given[:1], given[1:]
		}
		if len(typed) == 0 {
			continue
		}
		values, err := a.convert(spec, p, typed)
		if err != nil {
			return nil, a.usage(err)
		}
		v[p.Name] = values
	}
	return v, nil
}

// flagValues returns nothing for a flag that was not given, or for a switch that is off.
func flagValues(cmd *cobra.Command, p *command.Param) []string {
	flags := cmd.Flags()
	for name := range p.FlagPerValue {
		if on, _ := flags.GetBool(name); on {
			return []string{name}
		}
	}
	if p.Flag == "" || !flags.Changed(p.Flag) {
		return nil
	}
	if p.List {
		values, _ := flags.GetStringArray(p.Flag)
		return values
	}
	value := flags.Lookup(p.Flag).Value.String()
	if p.Kind == command.Switch && value == "false" {
		return nil
	}
	return []string{value}
}

// convert translates the notations that only srrctl accepts.
func (a *app) convert(spec *command.Spec, p *command.Param, typed []string) ([]string, error) {
	switch word := typed[0]; {
	case p.Kind == command.Time && word == "":
		return nil, nil
	case p.Kind == command.Time:
		t, err := parseWhen(word, a.Now(), a.Zone, +1)
		return []string{t.Format(time.RFC3339Nano)}, err
	case p.Kind != command.Switch || p.Arg == "":
		return typed, nil
	case word == "on":
		return []string{"true"}, nil
	case word == "off":
		return nil, nil
	default:
		return nil, fmt.Errorf("%s needs on or off, not %q", spec.Words, word)
	}
}

// request builds the request of a command.
func (a *app) request(spec *command.Spec, v command.Values) (api.Change, error) {
	change, err := spec.Build(v)
	if err != nil {
		return nil, a.usage(err)
	}
	*change.Behalf() = a.onBehalf()
	return change, nil
}

// onBehalf returns the user who invoked sudo, if any.
func (a *app) onBehalf() string {
	if sudo := a.Getenv("SUDO_USER"); sudo != "root" {
		return sudo
	}
	return ""
}
