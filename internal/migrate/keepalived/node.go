package keepalived

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"srr/internal/migrate"
)

// node is the parsed configuration of one node.
type node struct {
	*notes
	file, name string

	routerID  string
	strict    bool
	refresh   time.Duration // vrrp_garp_master_refresh
	user      []string      // default user, and optionally group, of scripts
	instances []*instance
	groups    []*syncGroup
	probes    map[string]*probe // by tracking keyword, a space, and the name
	balanced  int               // number of virtual servers
}

// syncGroup is a vrrp_sync_group.
type syncGroup struct {
	Place
	hooks
	name    string
	listed  []*Statement
	members []*instance
	weights bool // sync_group_tracking_weight; without it keepalived ignores tracks with a weight
}

// maxInstances bounds the comparisons between the nodes. One LAN has room for 255.
const maxInstances = 1000

// parse processes the statements in order, because keepalived knows only earlier definitions.
func (n *node) parse(file []*Statement) error {
	for _, s := range file {
		switch s.keyword() {
		case "global_defs":
			n.globals(s)
		case "vrrp_script", "vrrp_track_process", "track_file", "vrrp_track_file":
			n.defineProbe(s)
		case "vrrp_sync_group":
			n.syncGroup(s)
		case "vrrp_instance":
			if err := n.instance(s); err != nil {
				return err
			}
		case "virtual_server":
			n.virtualServer(s)
		default:
			n.leaveOut(s)
		}
		if len(n.instances)+len(n.groups) > maxInstances {
			return s.Errorf("more than %d instances and sync groups", maxInstances)
		}
	}
	if len(n.instances) == 0 {
		return n.noInstancesError()
	}
	for _, g := range n.groups {
		n.findMembers(g)
	}
	n.settleTracks()
	return nil
}

func (n *node) noInstancesError() error {
	why := ": it has no vrrp_instance"
	if n.balanced > 0 {
		why = ", " + migrate.Count(n.balanced, "load-balancing service") + " left out"
	}
	// No report is printed after an error, and a failed include may be the cause.
	for _, note := range *n.notes {
		if note.FailedInclude {
			why += "; " + note.Place.String() + ": " + note.Text
			break
		}
	}
	return Place{File: n.file}.Errorf("no address that moves in this file%s", why)
}

func (n *node) globals(block *Statement) {
	for _, s := range block.Block {
		switch s.keyword() {
		case "router_id", "lvs_id":
			n.routerID = n.value(s)
		case "vrrp_strict":
			n.strict = true
			n.leaveOut(s)
		case "vrrp_garp_master_refresh":
			n.refresh = n.refreshInterval(s)
		case "script_user":
			n.user = s.Words[1:]
		default:
			n.leaveOut(s)
		}
	}
}

func (n *node) virtualServer(s *Statement) {
	n.balanced++
	servers := 0
	for _, in := range s.Block {
		if in.keyword() == "real_server" {
			servers++
		}
		for _, script := range append(slices.Clone(in.Block), in) {
			if k := script.keyword(); k == "notify_down" || k == "quorum_down" {
				n.Add(LeftOut, script.Place, "%s: if this script triggers a failover by stopping keepalived, that no longer works: give the service a check", k)
			}
		}
	}
	n.Add(LeftOut, s.Place, "%s with %s: %s", strings.Join(s.Words, " "), migrate.Count(servers, "real server"), noBalancing)
}

// named reports whether a block has one name that is not taken; keepalived skips it otherwise.
func (n *node) named(s *Statement, taken bool) bool {
	switch {
	case len(s.Words) != 2 || s.Block == nil:
		n.Add(Ignored, s.Place, "%s needs one name and a block", s.keyword())
	case taken:
		n.Add(Ignored, s.Place, "%s %s is already defined above", s.keyword(), s.word(1))
	default:
		return true
	}
	return false
}

func (n *node) syncGroup(block *Statement) {
	g := &syncGroup{Place: block.Place, name: block.word(1)}
	if !n.named(block, slices.ContainsFunc(n.groups, func(o *syncGroup) bool { return o.name == g.name })) {
		return
	}
	n.groups = append(n.groups, g)
	for _, s := range block.Block {
		switch k := s.keyword(); {
		case k == "group":
			g.listed = append(g.listed, s.Block...)
		case k == "sync_group_tracking_weight" || k == "global_tracking":
			g.weights = true
		case n.hook(&g.hooks, s):
		case !isKnown(k) && s.Block == nil:
			g.listed = append(g.listed, s)
			if len(g.listed) == 1 {
				n.Add(Changed, s.Place, "names outside of group { } are imported as members, as in old versions of keepalived; 2.2 ignores them")
			}
		default:
			n.leaveOut(s)
		}
	}
}

func (n *node) findMembers(g *syncGroup) {
	for _, s := range g.listed {
		for _, name := range s.Words {
			switch i := n.find(name); {
			case i == nil:
				n.Add(Ignored, s.Place, "sync group %s: there is no instance %s", g.name, name)
			case i.group != nil:
				n.Add(Ignored, s.Place, "instance %s is in sync group %s already", name, i.group.name)
			default:
				i.group, g.members = g, append(g.members, i)
			}
		}
	}
	if len(g.members) == 0 {
		n.Add(Ignored, g.Place, "sync group %s has no members, so its scripts never run", g.name)
	}
}

func (n *node) find(name string) *instance {
	if i := slices.IndexFunc(n.instances, func(i *instance) bool { return i.name == name }); i >= 0 {
		return n.instances[i]
	}
	return nil
}

// value returns the single value of a statement.
func (n *node) value(s *Statement) string {
	n.only(s, 2)
	return s.word(1)
}

// only adds a note if a statement has more words than keepalived reads.
func (n *node) only(s *Statement, words int) {
	if len(s.Words) > words || len(s.Block) > 0 {
		n.Add(Ignored, s.Place, "%s: the rest of the line is not read: each keyword needs a line of its own", s.keyword())
	}
}

func (n *node) number(s *Statement, least, most, otherwise int) int {
	v, err := strconv.Atoi(n.value(s))
	if err != nil || v < least || v > most {
		n.Add(Ignored, s.Place, "%s is not a number from %d to %d: %d is used", s.keyword(), least, most, otherwise)
		return otherwise
	}
	return v
}

var decimal = regexp.MustCompile(`^\d*\.?\d+$`)

func (n *node) seconds(s *Statement, otherwise time.Duration) time.Duration {
	text := n.value(s)
	d, err := time.ParseDuration(text + "s")
	if err != nil || !decimal.MatchString(text) {
		n.Add(Ignored, s.Place, "%s is not a number of seconds: the default is used", s.keyword())
	}
	if d == 0 || !decimal.MatchString(text) {
		return otherwise
	}
	return d
}
