package fenceagent

import (
	"context"
	"encoding/xml"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// metadataTimeout limits the action metadata, which contacts no device.
const metadataTimeout = 5 * time.Second

// Metadata is an agent's description of itself.
type Metadata struct {
	XMLName    xml.Name    `xml:"resource-agent"`
	Parameters []parameter `xml:"parameters>parameter"`
	Actions    []action    `xml:"actions>action"`
}

type action struct {
	Name string `xml:"name,attr"`
}

type parameter struct {
	Name       string `xml:"name,attr"`
	Required   bool   `xml:"required,attr"`
	Deprecated bool   `xml:"deprecated,attr"`
	Obsoletes  string `xml:"obsoletes,attr"`
	Getopt     struct {
		Mixed string `xml:"mixed,attr"`
	} `xml:"getopt"`
	Content struct {
		Type    string `xml:"type,attr"`
		Default string `xml:"default,attr"`
		Choices []struct {
			Value string `xml:"value,attr"`
		} `xml:"option"`
	} `xml:"content"`
}

// Metadata runs the action metadata. The agent gets none of the options.
func (d Device) Metadata(ctx context.Context, run Runner) (*Metadata, error) {
	if err := d.CheckAgent(); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, metadataTimeout)
	defer cancel()
	a := &Agent{program: d.Program(), runner: run}
	code, output, err := a.run(ctx, "metadata")
	if err != nil {
		return nil, err
	}
	if code != 0 {
		return nil, a.failure("metadata", fmt.Sprintf("exit code %d", code), output)
	}
	start := max(strings.Index(output, "<resource-agent"), 0) // log lines may precede it
	var m Metadata
	if err := xml.Unmarshal([]byte(output[start:]), &m); err != nil {
		return nil, a.failure("metadata", "the output is no description of an agent", "")
	}
	return &m, nil
}

var longFlag = regexp.MustCompile(`--([\w-]+)`)

// matches reports whether an option sets the parameter. Agents also accept the name of its flag, and mind the case.
func (p *parameter) matches(o option) bool {
	names := []string{p.Name, p.Obsoletes}
	if flag := longFlag.FindStringSubmatch(p.Getopt.Mixed); flag != nil {
		names = append(names, flag[1])
	}
	return slices.ContainsFunc(names, func(name string) bool { return underscored(name) == underscored(o.name) })
}

var booleans = []string{"1", "0", "yes", "no", "on", "off", "true", "false"}

// expects returns what the parameter takes instead of a value; "" if the value is valid.
func (p *parameter) expects(value string) string {
	var choices []string
	switch p.Content.Type {
	case "integer", "second":
		if _, err := strconv.Atoi(value); err != nil {
			return "a whole number"
		}
	case "boolean":
		choices = booleans
	case "select":
		for _, c := range p.Content.Choices {
			choices = append(choices, c.Value)
		}
	}
	if choices == nil || slices.ContainsFunc(choices, func(c string) bool { return strings.EqualFold(c, value) }) {
		return ""
	}
	return "one of " + strings.Join(choices, ", ")
}

// needed reports whether the options file must set the parameter.
func (p *parameter) needed() bool {
	return p.Required && !p.Deprecated && p.Content.Default == "" && forbidden[p.Name] == ""
}

// Objection is a probable mistake in the configuration of a device. It does not keep the device from being used.
type Objection struct{ Cause, Remedy string }

func (o Objection) Error() string { return o.Cause + "; " + o.Remedy }

// withoutPower lists agents that have the actions of a power switch, and are none.
var withoutPower = map[string]string{
	"fence_sbd":     "only leaves a message on a disk",
	"fence_scsi":    "only removes a node's access to a disk",
	"fence_mpath":   "only removes a node's access to a disk",
	"fence_brocade": "only disables a port of a switch",
	"fence_ifmib":   "only disables a port of a switch",
}

// ipmiAgents need an address, which their metadata declare as optional.
var ipmiAgents = []string{"fence_ipmilan", "fence_ipmilanplus", "fence_idrac", "fence_ilo3", "fence_ilo4", "fence_ilo5", "fence_imm"}

// Review compares the options with the agent's metadata, which is nil if the agent has none. Like the errors of Load, the
// objections never quote the file.
func (a *Agent) Review(m *Metadata) (all []Objection) {
	for _, o := range a.options {
		if o.delay() > 0 {
			all = append(all, Objection{
				a.place(o) + ": delay slows every failover, and SRR needs none against a fence race",
				"remove the line, and verify the device again",
			})
		}
	}
	if why := withoutPower[a.name()]; why != "" {
		all = append(all, Objection{a.name() + " " + why + ", so it cannot prove that a node is off", "use an agent that switches the power, or remove the device unless a service requires fencing"})
	}
	hasAddress := func(o option) bool { return slices.Contains([]string{"ip", "ipaddr", "port", "plug"}, o.name) }
	if slices.Contains(ipmiAgents, a.name()) && !slices.ContainsFunc(a.options, hasAddress) {
		all = append(all, Objection{a.optionsFile + " lacks ip, the address of the BMC", "add it; " + a.manual()})
	}
	if m == nil {
		return all
	}
	return slices.Concat(all, a.reviewOptions(m), a.reviewNeeds(m))
}

func (a *Agent) place(o option) string { return fmt.Sprintf("%s, line %d", a.optionsFile, o.line) }

func (a *Agent) manual() string { return "man " + a.name() + " lists the options" }

// reviewOptions objects to unknown options and invalid values.
func (a *Agent) reviewOptions(m *Metadata) (all []Objection) {
	for _, o := range a.options {
		i := slices.IndexFunc(m.Parameters, func(p parameter) bool { return p.matches(o) })
		if i < 0 {
			all = append(all, Objection{a.place(o) + ": " + a.name() + " has no such option", "correct or remove the line; " + a.manual()})
			continue
		}
		p := &m.Parameters[i]
		if want := p.expects(o.unquoted()); want != "" {
			all = append(all, Objection{a.place(o) + ": the value of " + p.Name + " is invalid", "write " + want})
		}
	}
	return all
}

// reviewNeeds objects to missing options and actions.
func (a *Agent) reviewNeeds(m *Metadata) (all []Objection) {
	for _, p := range m.Parameters {
		if p.needed() && !slices.ContainsFunc(a.options, p.matches) {
			all = append(all, Objection{a.optionsFile + " lacks " + p.Name + ", which " + a.name() + " requires", "add it; " + a.manual()})
		}
	}
	for _, name := range []string{"off", "status"} {
		if !slices.Contains(m.Actions, action{name}) {
			all = append(all, Objection{a.name() + " has no action " + name + ", so it cannot prove that a node is off", "use an agent that switches the power"})
		}
	}
	return all
}
