package console

import (
	"cmp"
	"net/url"
	"slices"
	"strings"

	"srr/internal/agent/kinds"
	"srr/internal/config/sketch"
)

// sketchForm is the form beside the text of a new service. Only the text is checked and saved; the form generates it
// until the user edits it by hand.
type sketchForm struct {
	Name, Addresses, Group, Preference string
	DependsOn, Mount                   string
	Strict                             bool
	Address                            addressHint
	Agents, Checks                     []sketchKind
	Servers                            []sketchServer // of a shared cluster
	Made                               string         // digest of the text that the form has written
	ByHand                             bool           // the user has edited the text
}

// sketchServer is a server that may run a shared service.
type sketchServer struct {
	Name, Preference string
	Chosen           bool
}

// sharedSketch reads the form of a shared service; q may be empty.
func (s *Server) sharedSketch(v *visit, q url.Values) *sketchForm {
	f := newSketch(q, s.addressHint(v))
	for _, m := range v.snap.Shared.Members {
		if !m.Witness {
			f.Servers = append(f.Servers, sketchServer{m.Name, strings.TrimSpace(q.Get("preference-" + m.Name)), slices.Contains(q["nodes"], m.Name)})
		}
	}
	return f
}

// addressHint is an address that this node's configuration accepts.
type addressHint struct{ Example, Text string }

func (s *Server) addressHint(v *visit) addressHint {
	const onLAN = "a free address of the LAN with its prefix length"
	switch {
	case s.opt.Settings.Connected:
		return addressHint{"10.71.100.1", "A host route that the routing daemon exports, from a prefix that no LAN uses; or " + onLAN}
	case s.opt.Settings.BGP:
		return addressHint{"10.71.100.1", "A host route that BGP announces, from a prefix that no LAN uses; or " + onLAN}
	case hasOSPF(&v.snap):
		return addressHint{"10.71.100.1", "A host route that OSPF announces, from a prefix that no LAN uses; or " + onLAN}
	}
	return addressHint{"192.0.2.80/24", "The virtual IP: " + onLAN}
}

// sketchKind is one kind of agent or check, of which one is chosen.
type sketchKind struct {
	Key         string // as in the configuration
	Title, Note string
	Field       string // of its value; "": it has none
	Example     string // placeholder for a missing value; NAME is the service
	Value       string
	Chosen      bool
}

// namedKind is a sketchKind with the name of its form field.
type namedKind struct {
	Name string
	sketchKind
}

// agentKinds are those of package kinds, the most usual first, a mirrored disk, and none.
func agentKinds() (out []sketchKind) {
	offered := slices.SortedFunc(slices.Values(kinds.All), func(a, b *kinds.Kind) int { return a.Form.Order - b.Form.Order })
	for _, k := range slices.DeleteFunc(offered, func(k *kinds.Kind) bool { return !kinds.HasForm(k) }) {
		out = append(out, sketchKind{Key: k.Key, Title: k.Form.Title, Note: k.Form.Note, Field: k.Form.Field, Example: k.Form.Example})
	}
	return append(out,
		sketchKind{Key: sketch.Mirror, Title: "Mirrored disk", Note: "with a replica on each of its servers; it is always strict", Field: "Backing device", Example: "/dev/vg0/NAME"},
		sketchKind{Key: "", Title: "None", Note: "only an address"},
	)
}

var checkKinds = []sketchKind{
	{Key: "", Title: "Default", Note: "Makefiles, executables and containers have their own health check; other kinds are only checked to be running"},
	{Key: "http", Title: "HTTP", Note: "an HTTP request succeeds", Field: "URL", Example: "http://{address}/"},
	{Key: "tcp", Title: "TCP", Note: "a port is open", Field: "Port", Example: "80"},
	{Key: "dns", Title: "DNS", Note: "a DNS name resolves", Field: "Name to look up", Example: "example.org"},
	{Key: "command", Title: "Command", Note: "exits with code 0", Field: "Command with its arguments", Example: "/usr/local/bin/check-NAME"},
}

// newSketch reads the form; q may be empty.
func newSketch(q url.Values, hint addressHint) *sketchForm {
	f := &sketchForm{Address: hint, Name: q.Get("service"), Addresses: q.Get("addresses"), Group: q.Get("group"), Preference: q.Get("preference"), Made: q.Get("made")}
	f.DependsOn, f.Mount, f.Strict = q.Get("depends-on"), q.Get("mount"), q.Get("strict") != ""
	f.Agents, f.Checks = chosen(agentKinds(), q, "agent"), chosen(checkKinds, q, "check")
	return f
}

// chosen returns the kinds with the submitted values. The first is selected by default.
func chosen(kinds []sketchKind, q url.Values, name string) []sketchKind {
	out := make([]sketchKind, len(kinds))
	for i, k := range kinds {
		k.Value, k.Chosen = q.Get(name+"-"+k.Key), k.Key == q.Get(name) && q.Has(name) || i == 0 && !q.Has(name)
		out[i] = k
	}
	return out
}

// write returns the text of the form, unless text was changed by hand.
func (f *sketchForm) write(text string, anew bool) string {
	f.ByHand = !anew && text != "" && digest([]byte(text)) != f.Made
	if f.ByHand {
		return text
	}
	s := sketch.Service{
		Name: cmp.Or(strings.TrimSpace(f.Name), "NAME"), Group: strings.TrimSpace(f.Group), Preference: strings.TrimSpace(f.Preference),
		Addresses: splitList(f.Addresses), DependsOn: splitList(f.DependsOn), Strict: f.Strict, Mount: strings.TrimSpace(f.Mount),
	}
	for _, server := range f.Servers {
		if server.Chosen {
			s.Nodes = append(s.Nodes, server.Name)
		}
		if server.Preference != "" {
			s.PerNode = append(s.PerNode, sketch.NodePreference{Node: server.Name, Preference: server.Preference})
		}
	}
	s.Agent, s.Command = f.pick(f.Agents, s.Name)
	s.Check, s.Target = f.pick(f.Checks, s.Name)
	text = s.Text()
	f.Made = digest([]byte(text))
	return text
}

func splitList(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return r == ',' || r == ' ' || r == '\n' })
}

func (f *sketchForm) pick(kinds []sketchKind, name string) (key, value string) {
	for _, k := range kinds {
		if k.Chosen {
			return k.Key, cmp.Or(strings.TrimSpace(k.Value), strings.ReplaceAll(k.Example, "NAME", name))
		}
	}
	return "", ""
}
