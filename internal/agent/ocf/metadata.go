package ocf

import (
	"bytes"
	"cmp"
	"encoding/xml"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"srr/internal/agent"
	"srr/internal/service"
)

// Metadata is an agent's self-description (OCF 1.1, "Resource Agent Meta-Data").
type Metadata struct {
	XMLName    xml.Name    `xml:"resource-agent"`
	Parameters []Parameter `xml:"parameters>parameter"`
	Actions    []Action    `xml:"actions>action"`
}

// Parameter is a parameter that the agent accepts.
type Parameter struct {
	Name       string    `xml:"name,attr"`
	Required   string    `xml:"required,attr"`
	Deprecated *struct{} `xml:"deprecated"`
	Short      string    `xml:"shortdesc"`
	Long       string    `xml:"longdesc"`
	Content    struct {
		Type    string `xml:"type,attr"`
		Default string `xml:"default,attr"`
		Options []struct {
			Value string `xml:"value,attr"`
		} `xml:"option"`
	} `xml:"content"`
}

// Action is an action that the agent advertises.
type Action struct {
	Name     string `xml:"name,attr"`
	Role     string `xml:"role,attr"`
	Depth    string `xml:"depth,attr"`
	Timeout  Span   `xml:"timeout,attr"`
	Interval Span   `xml:"interval,attr"`
}

// parseMetadata is as lenient as XML allows: agents write it with a shell's here-document.
func parseMetadata(text []byte) (*Metadata, error) {
	d := xml.NewDecoder(bytes.NewReader(bytes.ToValidUTF8(text, []byte("?"))))
	d.Strict = false
	d.CharsetReader = func(_ string, r io.Reader) (io.Reader, error) { return r, nil } // the relevant parts are ASCII
	m := new(Metadata)
	if err := d.Decode(m); err != nil {
		return nil, fmt.Errorf("it is not the XML of a resource agent: %w", err)
	}
	return m, nil
}

// Action finds an action by name. Of several monitors it prefers the one with depth 0 that is not for the promoted
// role. m may be nil.
func (m *Metadata) Action(name string) (a Action, advertised bool) {
	if m == nil {
		return a, false
	}
	named := slices.DeleteFunc(slices.Clone(m.Actions), func(a Action) bool { return a.Name != name })
	if len(named) == 0 {
		return a, false
	}
	return named[max(0, slices.IndexFunc(named, Action.plain))], true
}

func (a Action) plain() bool {
	return cmp.Or(a.Depth, "0") == "0" && !strings.EqualFold(a.Role, "promoted") && !strings.EqualFold(a.Role, "master")
}

const (
	// defaultTimeout is Pacemaker's default, for an action that advises none.
	defaultTimeout = 20 * time.Second
	// fallbackTimeout is for an agent whose metadata is not known yet. Few agents advise more.
	fallbackTimeout = 2 * time.Minute
)

// Timeout is how long an action may take. m may be nil.
func (m *Metadata) Timeout(action string) time.Duration {
	if m == nil {
		return fallbackTimeout
	}
	a, _ := m.Action(action)
	return cmp.Or(a.Timeout.Duration(), defaultTimeout)
}

// Span is a duration in metadata syntax: 20, 20s, 2min.
type Span string

var units = map[string]time.Duration{
	"": time.Second, "s": time.Second, "sec": time.Second, "ms": time.Millisecond, "msec": time.Millisecond,
	"m": time.Minute, "min": time.Minute, "h": time.Hour, "hr": time.Hour, "d": 24 * time.Hour,
}

// Duration is 0 if it cannot be read, else from 100 ms to a day, as in the configuration.
func (s Span) Duration() time.Duration {
	text := strings.ToLower(strings.TrimSpace(string(s)))
	unit := strings.TrimLeft(text, "0123456789")
	n, err := strconv.ParseUint(strings.TrimSuffix(text, unit), 10, 32)
	one := units[strings.TrimSpace(unit)]
	if err != nil || n == 0 || one == 0 {
		return 0
	}
	return max(min(time.Duration(n), 24*time.Hour/one)*one, 100*time.Millisecond)
}

// Advice returns the timeouts and the interval from the metadata that Describe has cached.
func Advice(n Name, promotable bool) agent.Advice {
	m := Known(n)
	monitor, _ := m.Action("monitor")
	_, reloads := m.Action("reload")
	a := agent.Advice{
		Timeout: [service.NumPrimitives]time.Duration{
			service.Start: m.Timeout("start"), service.Stop: m.Timeout("stop"), service.Reload: m.Timeout("reload"),
			service.Check: min(m.Timeout("monitor"), time.Hour),
		},
		CheckInterval: monitor.Interval.Duration(),
		NoReload:      m != nil && !reloads,
	}
	if t := &a.Timeout; promotable { // see Promotable: each may take a stop as well
		t[service.Activate], t[service.Deactivate] = max(t[service.Start], t[service.Stop]), t[service.Stop]
		t[service.Start], t[service.Stop] = m.Timeout("promote"), 2*max(m.Timeout("demote"), t[service.Stop])
	}
	return a
}
