package config

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"srr/internal/config/document"
)

var errNotLoaded = errors.New("the configuration was not loaded from files")

// WithShared returns the configuration that this node has with s in place of its shared configuration. The local files
// are not read again. Origins, from Split, may be nil. Like Source.AtStart it lists what is missing on this host, or could
// not be checked before ctx ended, in Config.Unvalidated. Unchanged agents are not examined again; see examination.
// A witness ignores s.
func (c *Config) WithShared(ctx context.Context, s *Shared, origins map[string]Position, p Prober) (*Config, error) {
	switch {
	case c.local == nil:
		return nil, errNotLoaded
	case s != nil && !c.OptedIn:
		return nil, Problems{{
			Position: Position{File: c.Path}, Message: fmt.Sprintf("node %s does not accept a shared configuration", c.Name),
			Hint: "add shared: true, and run srrctl reload-config",
		}}
	}
	l := newLoader()
	l.origins = origins
	l.earlier = c.examinations
	next, err := tolerate(l.load(ctx, c.local, func(string) *Shared { return s }, p))
	if err != nil {
		return nil, &Rejected{err, l.warnings}
	}
	return next, nil
}

// Rejected is the error of a configuration that cannot be used, with its warnings.
type Rejected struct {
	error
	Warnings Problems
}

func (r *Rejected) Unwrap() error { return r.error }

// applied reads the shared configuration from disk. If there is no usable copy, the load fails: starting without the
// definitions would tell the other nodes that services have stopped which may still be running.
func (l *loader) applied(pki string) *Shared {
	s, problem := readApplied(pki)
	if problem != nil && s != nil {
		l.warnings = append(l.warnings, *problem)
	} else if problem != nil {
		l.problems = append(l.problems, *problem)
	}
	return s
}

// sharedLabel is the file name in the positions of a document.
func sharedLabel(name string) string { return "shared " + name }

// sharedDocument is a document that has been read.
type sharedDocument struct {
	name  string
	parts []part
}

// readShared adds a shared configuration to the local definitions in f. It reports whether all documents are YAML.
func (l *loader) readShared(s *Shared, f *File) bool {
	l.shared = s
	l.members(s, f)
	whole := true
	for _, name := range slices.Sorted(maps.Keys(s.Documents)) {
		whole = l.readDocument(name, s.Documents[name], f) && whole
	}
	return whole
}

// members replaces the seeds in f by the members and voters of the cluster.
func (l *loader) members(s *Shared, f *File) {
	if len(s.Members) == 0 {
		return
	}
	at, own := Position{File: sharedLabel("members")}, f.Peers[l.node]
	f.Peers = map[string]*PeerAddress{}
	if m, member := s.Member(l.node); member && !m.Witness {
		own = nil
	} else if own != nil { // a former member still starts, and reports that it was removed
		f.Peers[l.node] = own
	}
	for _, m := range s.Members {
		if successor := own != nil && own.Addr() == m.Peer.Addr(); !m.Witness && !successor {
			f.Peers[m.Name] = &PeerAddress{MemberAddress{m.Peer, m.Links}, m.RouterID}
			l.at[f.Peers[m.Name]] = at
		}
	}
	if f.Quorum == nil && len(s.Voters) == 0 {
		return
	} else if f.Quorum == nil {
		f.Quorum = Fresh(&QuorumSection{})
	}
	f.Quorum.Voters = Voters{}
	for _, name := range s.Voters {
		if m, _ := s.Member(name); m.Vote.IsValid() {
			f.Quorum.Voters[name] = &VoterAddress{MemberAddress: MemberAddress{AddrPort: m.Vote}}
			if m.Witness {
				f.Quorum.Voters[name].Links = m.Links
			}
			l.at[f.Quorum.Voters[name]] = at
		}
	}
	if w := s.Storage; w.Device != "" {
		f.Quorum.Voters[w.Name] = &VoterAddress{device: w.Device}
		l.at[f.Quorum.Voters[w.Name]] = at
	}
}

// isMember reports whether the applied shared configuration lists this node.
func (l *loader) isMember() bool {
	_, member := l.shared.Member(l.node)
	return member
}

// readDocument decodes a document into f, and reports whether it is YAML.
func (l *loader) readDocument(name, text string, f *File) bool {
	d := &decoder{l: l, file: sharedLabel(name)}
	doc := &sharedDocument{name: name}
	l.documents[d.file] = doc
	if at, shadowed := l.localDefinition(name, f); shadowed {
		l.shadowed[name] = at
		defer l.demote(len(l.problems))
		d.document(doc, text, defaultFile())
		return true
	}
	return d.document(doc, text, f)
}

func (d *decoder) document(doc *sharedDocument, text string, f *File) bool {
	body, ok := d.l.parse(d.file, text)
	before := len(d.l.problems)
	doc.parts = d.parts(body, false)
	if ok && len(doc.parts) == 0 && len(d.l.problems) == before && doc.name != document.Settings {
		d.l.failAt(Position{File: d.file}, "to delete it, use srrctl config remove NAME", "the document defines nothing")
	}
	for i := range doc.parts {
		switch p := &doc.parts[i]; {
		case p.document != doc.name:
			d.l.failAt(p.at, "to rename a service, use srrctl config rename OLD NEW", "the document %s must not define %s", doc.name, p.name())
		case p.section == "services":
			d.namedEntry(p.pair, &f.Services)
			if s := f.Services[p.key]; s.mirrored() && s.Nodes == nil && !d.l.partial[&s.Nodes] {
				d.l.failAt(d.l.where(&s.Mirror), "list the nodes that have a replica, as in nodes: [n1, n2]", "a shared mirror needs the key nodes")
			}
		case p.section == "groups":
			d.namedEntry(p.pair, &f.Groups)
		default:
			d.setting(p, f)
		}
	}
	return ok
}

// setting decodes a section of the settings, unless the main file has it.
func (d *decoder) setting(p *part, f *File) {
	if local := field(f, p.key); d.l.has(local) {
		if _, listed := d.l.shadowed[p.document]; !listed {
			d.l.shadowed[p.document] = d.l.where(local)
		}
		defer d.l.demote(len(d.l.problems))
		f = defaultFile()
	}
	d.field(f, p.pair)
}

// localDefinition returns where the local files define the service or group of a document.
func (l *loader) localDefinition(name string, f *File) (Position, bool) {
	if service, ok := strings.CutPrefix(name, document.ServicePrefix); ok && f.Services[service] != nil {
		return l.where(f.Services[service]), true
	}
	if group, ok := strings.CutPrefix(name, document.GroupPrefix); ok && f.Groups[group] != nil {
		return l.where(f.Groups[group]), true
	}
	return Position{}, false
}

// demote turns the problems after the first n into warnings. A definition that this node does not use must not keep it
// from starting, but the warning keeps it from being committed.
func (l *loader) demote(n int) {
	l.warnings = append(l.warnings, l.problems[n:]...)
	l.problems = l.problems[:n]
}

// documentOf returns the name of the document that has a position; "" for a local file.
func (l *loader) documentOf(p Position) string {
	if doc := l.documents[p.File]; doc != nil {
		return doc.name
	}
	return ""
}

// origin translates a position in a document to the file that it was split from, if that is known. Splitting moves
// the lines of a part together, and changes the columns only in the line of its key.
func (l *loader) origin(p Position) Position {
	doc := l.documents[p.File]
	if doc == nil {
		return p
	}
	for _, part := range slices.Backward(doc.parts) {
		from, known := l.origins[part.name()]
		switch {
		case part.at.before(p) > 0:
			continue
		case !known:
			return p
		case p.Line == part.at.Line:
			p.Column += from.Column - part.at.Column
		}
		return Position{from.File, p.Line + from.Line - part.at.Line, p.Column}
	}
	return p
}

// sharedNeedsPeers rejects the key shared in a cluster whose members have no addresses for each other.
func (l *loader) sharedNeedsPeers(f *File) {
	witness := !l.has(&f.Node.RouterID) && f.Quorum != nil && l.onlyWitnessKeys(f)
	if f.Shared && f.Peers == nil && !witness {
		l.failAt(l.where(&f.Shared), "add peers: {NODE: ADDRESS, …}; to keep using ospfd, also add medium: {}",
			"a shared configuration is replicated between peers, and there are none")
	}
}

// SharedNodes returns the nodes that the shared definition of a service names; nil if it names none, or is local.
func (c *Config) SharedNodes(service string) []string {
	s := c.Service(service)
	if s == nil || s.Document == "" {
		return nil
	}
	info, _ := document.Inspect(c.Shared.Documents[s.Document]) // The configuration was loaded from this text.
	return info.Nodes
}

// LoadShared returns the configuration of a server whose only local file has the given text, and that has applied s. It
// neither reads files nor checks the host. The error is of type Problems.
func LoadShared(ctx context.Context, file, text string, s *Shared) (*Config, error) {
	local := &localFiles{files: []string{file}, texts: map[string]string{file: text}}
	c, err := newLoader().load(ctx, local, func(string) *Shared { return s }, nil)
	if err != nil {
		return nil, err
	}
	return c, nil
}
