package keepalived

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"srr/internal/config/sketch"
	"srr/internal/migrate"
)

// programs writes the check, the weights and the hooks of a service, and returns its script if it needs one.
func (c *cluster) programs(b *strings.Builder, n *node, s *service) []File {
	i := s.on[n]
	sh := &script{service: s.names[0], from: i.File}
	// A group of srrd runs no programs itself, so its first member runs those of the sync group.
	members, tracks, group := s.unit.instances(n), i.tracks, (*syncGroup)(nil)
	if i.group != nil && i == members[slices.IndexFunc(members, func(o *instance) bool { return o.group == i.group })] {
		tracks, group = distinct(slices.Concat(tracks, i.group.tracks)), i.group
	}
	c.check(b, sh, slices.DeleteFunc(slices.Clone(tracks), func(t track) bool { return t.weight != 0 }))
	if i == members[0] {
		c.writeWeights(b, sh, s.unit.weights[n], i.advert)
	}
	priority := strconv.Itoa(i.priority)
	if len(s.unit.weights[n]) > 0 && s.unit.preference[n] == i.priority {
		priority = "{preference}"
	}
	lines := c.hookLines(sh, i.hooks, "INSTANCE", i.name, priority)
	if group != nil {
		lines = append(lines, c.hookLines(sh, group.hooks, "GROUP", group.name, "0")...)
	}
	if len(lines) > 0 {
		fmt.Fprintf(b, "    hooks:\n      - %s\n", strings.Join(lines, "\n      - "))
	}
	if len(i.addresses) == 0 {
		c.Add(Changed, i.Place, "%s has no address, so it is a resource: if srrd on its node stops responding while the host is reachable, no other node becomes master (dead-after)", sh.service)
	}
	return sh.files()
}

// distinct keeps the first track of each probe.
func distinct(all []track) (tracks []track) {
	for _, t := range all {
		if !slices.ContainsFunc(tracks, func(o track) bool { return o.key == t.key }) {
			tracks = append(tracks, t)
		}
	}
	return tracks
}

// hookLines are in the order in which keepalived starts the scripts.
func (c *cluster) hookLines(sh *script, h hooks, kind, name, priority string) (lines []string) {
	for _, state := range []string{"master", "backup", "fault", "stop"} {
		if command := h.notify["notify_"+state]; command != nil {
			c.examine(command, false)
			lines = append(lines, fmt.Sprintf("{on: [%s], command: %s}", state, sketch.List(sh.call(command))))
		}
	}
	if command := h.notify["notify"]; command != nil {
		c.examine(command, false)
		told := *command
		told.words = slices.Concat(command.words, []string{kind, name})
		lines = append(lines, fmt.Sprintf("{command: %s}", sketch.List(slices.Concat(sh.call(&told), []string{"{state}", priority}))))
	}
	return lines
}

// check makes one schedule for all tracks without a weight. It never takes fewer failures than any of the
// scripts did, because a needless failover is worse than a late one.
func (c *cluster) check(b *strings.Builder, sh *script, tracks []track) {
	if len(tracks) == 0 {
		return
	}
	var all schedule
	for _, t := range tracks {
		c.examine(t.probe.command, true)
		p := t.probe.schedule
		all = schedule{min(cmp.Or(all.interval, p.interval), p.interval), all.timeout + min(p.timeout, 24*time.Hour), max(all.fall, p.fall), max(all.rise, p.rise)}
	}
	at := tracks[0].Place
	all = all.within(c.notes, at)
	fmt.Fprintf(b, "    check:\n      command: %s\n      standby: true\n      required: true\n      %s\n", sketch.List(sh.check(tracks)), all.keys("\n      "))
	c.Add(Changed, Place{File: at.File}, "when a check without a weight fails on all nodes, the master keeps the address and gets no FAULT notification; with keepalived no node had the address")
	if slices.ContainsFunc(tracks, func(t track) bool {
		return t.probe.interval != all.interval || t.probe.fall != all.fall || t.probe.rise != all.rise
	}) {
		c.Add(Changed, at, "a service has one check: these %d run one after the other, every %s, with fall %d and rise %d, so a failure may be noticed sooner or later than before", len(tracks), all.interval, all.fall, all.rise)
	}
}

// lasting returns the schedule for a weight. A VRRP backup preempts only after three advertisement intervals, so a lower
// priority must last for that long here, too.
func (s schedule) lasting(advert time.Duration, reverse bool) schedule {
	more := int(3 * advert / max(s.interval, time.Millisecond))
	if reverse {
		s.rise = max(s.rise, min(s.rise+more, maxResults))
	} else {
		s.fall = max(s.fall, min(s.fall+more, maxResults))
	}
	return s
}

// maxResults is the highest fall and rise.
const maxResults = 100

func (c *cluster) writeWeights(b *strings.Builder, sh *script, tracks []track, advert time.Duration) {
	heading := "    weights:\n"
	for _, t := range tracks {
		p := t.probe
		fmt.Fprintf(b, "%s      # %s\n      - ", heading, p.label)
		heading = ""
		if p.file != "" {
			fmt.Fprintf(b, "{file: %s, weight: %d, interval: %s", sketch.Scalar(p.file), t.weight, p.interval)
		} else {
			c.examine(p.command, true)
			fmt.Fprintf(b, "{command: %s, weight: %d, %s", sketch.List(sh.call(p.command)), t.weight, p.lasting(advert, t.reverse).within(c.notes, t.Place).keys(", "))
		}
		if t.reverse {
			b.WriteString(", reverse: true")
		}
		b.WriteString("}\n")
	}
}

// schedule is when a probe runs, and how many results count.
type schedule struct {
	interval, timeout time.Duration
	fall, rise        int
}

// polled is the schedule for state that keepalived got from kernel events.
var polled = schedule{500 * time.Millisecond, 3 * time.Second, 1, 1}

// delayed is polled for a state that counts only once it has been down, or up, for some time.
func delayed(down, up time.Duration) schedule {
	s := polled
	s.interval += (max(down, up) / (maxResults - 1)).Truncate(s.interval)
	results := func(d time.Duration) int { return 1 + int(math.Ceil(d.Seconds()/s.interval.Seconds())) }
	s.fall = results(down)
	s.rise = results(up)
	return s
}

func (s schedule) within(n *notes, at Place) schedule {
	return schedule{
		migrate.Within(n, at, "interval", s.interval, [2]time.Duration{100 * time.Millisecond, 24 * time.Hour}),
		migrate.Within(n, at, "timeout", s.timeout, [2]time.Duration{10 * time.Millisecond, time.Hour}),
		migrate.Within(n, at, "fall", s.fall, [2]int{1, maxResults}), migrate.Within(n, at, "rise", s.rise, [2]int{1, maxResults}),
	}
}

func (s schedule) keys(between string) string {
	return fmt.Sprintf("interval: %[2]s%[1]stimeout: %[3]s%[1]sfall: %[4]d%[1]srise: %[5]d", between, s.interval, s.timeout, s.fall, s.rise)
}
