package keepalived

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// hooks holds the tracks and notify scripts of an instance or a sync group.
type hooks struct {
	tracks []track
	notify map[string]*command // by keyword
}

// probe is a trackable item, expressed as a command that succeeds while the item is healthy.
type probe struct {
	Place
	label   string
	command *command // nil if it is unusable; a note says why
	file    string   // of a track_file, whose command succeeds while the file holds 0
	schedule
	weighing
	tracked bool
}

type weighing struct {
	weight  int
	reverse bool
}

// track is an entry of track_script, track_process, track_file or track_interface.
type track struct {
	Place
	key   string
	probe *probe
	weighing
}

// hook reports whether the statement is one of those that fill hooks.
func (n *node) hook(h *hooks, s *Statement) bool {
	switch k := s.keyword(); k {
	case "track_script", "track_process", "track_file", "track_interface":
		for _, entry := range n.entries(s) {
			n.track(h, k, entry)
		}
	case "notify", "notify_master", "notify_backup", "notify_fault", "notify_stop":
		if h.notify[k] != nil {
			n.Add(Ignored, s.Place, "%s already appears above, and only the first counts", k)
		} else if c, user := n.command(s); c != nil && n.runAs(c, user) {
			if len(user) > 0 && user[0] != "root" {
				n.Add(Changed, s.Place, "%s: the word after the script is its user, not an argument; if there is no such user, the script never ran", k)
			}
			if h.notify == nil {
				h.notify = map[string]*command{}
			}
			h.notify[k] = c
		}
	default:
		return false
	}
	return true
}

func (n *node) track(h *hooks, list string, s *Statement) {
	t := track{Place: s.Place, key: list + " " + s.word(0)}
	t.probe = n.probes[t.key]
	if list == "track_interface" && deviceName.MatchString(s.word(0)) {
		carrier := &command{Place: s.Place, words: []string{"grep", "-qsx", "1", "/sys/class/net/" + s.word(0) + "/carrier"}, user: []string{"root"}}
		t.probe = &probe{label: t.key, command: carrier, schedule: polled}
	}
	if t.probe != nil {
		t.weighing = t.probe.weighing
	}
	switch {
	case len(s.Words) > 1 && (s.word(1) != "weight" || len(s.Words) == 2):
		n.Add(Ignored, s.Place, "%s: only weight and a number may follow the name, so the line is not used", t.key)
		return
	case slices.ContainsFunc(h.tracks, func(o track) bool { return o.key == t.key }):
		n.Add(Ignored, s.Place, "%s is listed twice", t.key)
		return
	case len(h.tracks) == maxTracks:
		n.Add(LeftOut, s.Place, "%s: a service gets at most %d checks", t.key, maxTracks)
		return
	case len(s.Words) > 1:
		n.weigh(&t.weighing, s.Place, s.Words[2:])
	}
	h.tracks = append(h.tracks, t)
}

const maxTracks = 64

// weigh parses the words after the keyword weight.
func (n *node) weigh(w *weighing, at Place, words []string) {
	for i, word := range words {
		v, err := strconv.Atoi(word)
		switch {
		case i == 0 && err == nil && v >= -254 && v <= 254:
			w.weight = v
		case i == 1 && (word == "reverse" || word == "noreverse"):
			w.reverse = word == "reverse"
		default:
			n.Add(Ignored, at, "weight takes a number from -253 to 253, and perhaps reverse")
		}
	}
}

func (n *node) defineProbe(block *Statement) {
	key, fill := "track_script "+block.word(1), n.script
	weight := 0
	switch block.keyword() {
	case "vrrp_track_process":
		key, fill = "track_process "+block.word(1), n.process
	case "track_file", "vrrp_track_file":
		key, fill, weight = "track_file "+block.word(1), n.trackedFile, 1
	}
	if !n.named(block, n.probes[key] != nil) {
		return
	}
	p := &probe{Place: block.Place, label: label(block.keyword(), block.word(1)), schedule: polled, weighing: weighing{weight: weight}}
	n.probes[key] = p
	var others []*Statement
	for _, s := range block.Block {
		if s.keyword() == "weight" {
			n.weigh(&p.weighing, s.Place, s.Words[1:])
		} else {
			others = append(others, s)
		}
	}
	fill(p, others)
}

func (n *node) script(p *probe, block []*Statement) {
	p.schedule = schedule{interval: time.Second, fall: 1, rise: 1}
	var user []string
	for _, s := range block {
		switch s.keyword() {
		case "script":
			var rest []string
			p.command, rest = n.command(s)
			if len(rest) > 0 {
				n.Add(Ignored, s.Place, "script: only the first word is used: arguments must be inside the same quotes as the program")
			}
		case "interval":
			p.interval = n.seconds(s, time.Second)
		case "timeout":
			p.timeout = n.seconds(s, 0)
		case "fall":
			p.fall = n.number(s, 1, 1<<31-1, 1)
		case "rise":
			p.rise = n.number(s, 1, 1<<31-1, 1)
		case "user":
			user = s.Words[1:]
		default:
			n.leaveOut(s)
		}
	}
	p.timeout = cmp.Or(p.timeout, p.interval)
	if p.command != nil && !n.runAs(p.command, user) {
		p.command = nil
	}
}

// process translates a vrrp_track_process into a pgrep command.
func (n *node) process(p *probe, block []*Statement) {
	var name []string
	var down, up time.Duration
	full, match := false, ""
	for _, s := range block {
		switch s.keyword() {
		case "process":
			name = s.Words[1:]
		case "full_command":
			full = true
		case "param_match":
			full, match = true, cmp.Or(n.value(s), "exact")
		case "delay":
			down = n.seconds(s, 0)
			up = down
		case "terminate_delay":
			down = n.seconds(s, 0)
		case "fork_delay":
			up = n.seconds(s, 0)
		case "quorum":
			if s.word(1) != "1" {
				n.leaveOut(s)
			}
		default:
			n.leaveOut(s)
		}
	}
	p.schedule = delayed(down, up)
	if len(name) == 0 {
		return
	}
	if holdsPassword(name) {
		n.Add(LeftOut, p.Place, "%s seems to contain a password, which is not copied", p.label)
		return
	}
	pattern := regexp.QuoteMeta(strings.Join(name, " "))
	w := []string{"pgrep", "-f", "^" + pattern + "( |$)"}
	switch {
	case len(name) == 1 && !full:
		w = []string{"pgrep", "-x", "--", pattern}
	case match == "partial":
		w[2] = "^" + pattern
	case match == "exact" || match == "" && len(name) > 1:
		w[2] = "^" + pattern + "$"
	}
	p.command = &command{Place: p.Place, words: w, user: []string{"root"}}
}

// trackedFile translates a track_file. With a weight, the product of weight and content counts; without one, any number
// but 0 is a fault.
func (n *node) trackedFile(p *probe, block []*Statement) {
	for _, s := range block {
		switch name := s.word(1); {
		case s.keyword() != "file":
			n.leaveOut(s)
		case !path.IsAbs(name) || path.Clean(name) != name || !fitsYAML([]string{name}):
			n.Add(LeftOut, s.Place, "file is not an absolute path")
		default:
			const isZero = `! grep -Eqs '^[[:space:]]*[-+]?0*[1-9]' "$0"`
			p.file, p.command = name, &command{Place: s.Place, words: []string{"/bin/sh", "-c", isZero, name}, user: []string{"root"}}
		}
	}
}

// settleTracks drops the tracks that keepalived does not use, which is known only at the end of the file.
func (n *node) settleTracks() {
	for _, i := range n.instances {
		i.tracks = n.usable(i.tracks, i.priority != ownerPriority && (i.group == nil || i.group.weights))
	}
	for _, g := range n.groups {
		g.tracks = n.usable(g.tracks, true)
	}
	for _, p := range n.probes {
		if !p.tracked {
			n.Add(Ignored, p.Place, "%s is not tracked by any instance", p.label)
		}
	}
}

func (n *node) usable(tracks []track, weights bool) (kept []track) {
	for _, t := range tracks {
		defined := cmp.Or(t.probe, n.probes[t.key])
		if defined != nil {
			defined.tracked = true
		}
		switch {
		case defined == nil:
			n.Add(Ignored, t.Place, "%s is not defined, so this check never ran", t.key)
		case t.probe == nil:
			n.Add(Ignored, t.Place, "%s is defined only further down, so this check never ran: to enable it, move %s up and import again", t.key, defined.Place)
		case t.probe.command == nil:
			n.Add(LeftOut, t.Place, "%s has no command that can be used: the service runs without this check", t.key)
		case t.weight != 0 && !weights && !strings.HasPrefix(t.key, "track_interface "):
			n.Add(Ignored, t.Place, "%s has a weight, so it has no effect in a sync group or with priority 255: to enable it, remove the weight and import again", t.key)
		default:
			if !weights {
				t.weight = 0
			}
			kept = append(kept, t)
		}
	}
	return kept
}
