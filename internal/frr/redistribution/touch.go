package redistribution

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"srr/internal/frr/vty"
)

const tagLine = "set tag "

// Tags that Touch and Retag put into the announcements, in turn (external route tag, RFC
// 2328, A.4.5). They mean nothing. Retag has two of its own, as it does not read which is there.
const (
	firstTag  = 1
	secondTag = 2
	thirdTag  = 3
	fourthTag = 4
)

// Recreate removes our redistribution and adds it again, so that zebra resends all connected routes to ospfd. Nothing
// is announced in between. ErrForeign if it is the operator's.
func (r *Redistributor) Recreate(ctx context.Context) error {
	_, err := r.changeOwn(ctx, "redistribute anew", func(*running) ([]string, error) {
		return []string{"router ospf", "no redistribute connected", redistribute, "exit"}, nil
	})
	return err
}

// Touch makes ospfd re-originate all its announcements, by changing their tag. A router recomputes external routes a
// second after a topology change (ospfd 8.4.4, not configurable), but the route of a changed external LSA at once.
// ErrForeign if the redistribution is the operator's.
func (r *Redistributor) Touch(ctx context.Context) error {
	_, err := r.changeOwn(ctx, "touch the announcements", func(is *running) (lines []string, err error) {
		entries := is.baseEntries()
		if n := len(entries); n == 0 || entries[n-1].seq != BaseMetric {
			return nil, fmt.Errorf("touch the announcements: route-map %s is not what it was made", name)
		}
		for _, e := range entries { // alike, so that nothing changes with the shortcut
			lines = append(lines, e.tagLines(entries[0].otherTag())...)
		}
		for _, e := range is.maps[name] {
			if !e.base() && e.expected() && len(is.levelPrefixes(e.seq)) > 0 {
				lines = append(lines, e.tagLines(e.otherTag())...)
			}
		}
		return lines, nil
	})
	return err
}

// tagLines set a tag in the entry and repeat its match line: if the entry was removed since it was read, they create a
// new one, which would otherwise permit everything.
func (e entry) tagLines(tag string) []string {
	match := slices.IndexFunc(e.lines, func(l string) bool { return strings.HasPrefix(l, matchLine("")) })
	return entryLines(e.seq, tag, e.lines[match]) // all that are expected have one
}

// otherTag is the line for the tag that the entry does not set.
func (e entry) otherTag() string {
	if first := fmt.Sprint(tagLine, firstTag); !slices.Contains(e.lines, first) {
		return first
	}
	return fmt.Sprint(tagLine, secondTag)
}

// ready is a session that waits in the shortcut while that announces everything.
type ready struct {
	section *vty.Section // nil: none
	tag     int          // the last that was typed
}

// open enters the shortcut and repeats its match line, normally a no-op: if the shortcut was removed since it was read,
// entering has created one that permits everything. On failure Retag works without the session.
func (r *ready) open(ctx context.Context, v VTY) {
	var err error
	r.section, err = v.Enter(ctx, vty.OSPFd, entryLine(shortcut))
	if err != nil {
		return
	}
	if r.section.Configure(ctx, matchLine(name)) != nil {
		r.close()
	}
}

func (r *ready) close() {
	if r.section != nil {
		r.section.Close()
		r.section = nil
	}
}

// keepReady opens that session or closes it. It is opened only after a check that found nothing to repair.
func (r *Redistributor) keepReady(ctx context.Context, settled bool) {
	switch {
	case !settled || r.undone.Load():
		r.ready.close()
	case r.ready.section == nil:
		r.ready.open(ctx, r.vty)
	}
}

// Retag is a fast Touch: one line, if a session is ready for it. Only Touch is sure to work and leaves all entries with
// the same tag, so a Touch should follow.
func (r *Redistributor) Retag(ctx context.Context) error {
	if r.retagReady(ctx) {
		return nil
	}
	return r.Touch(ctx)
}

func (r *Redistributor) retagReady(ctx context.Context) bool {
	if r.lock(ctx) != nil {
		return false
	}
	defer r.unlock()
	if r.ready.section == nil {
		return false
	}
	if r.ready.tag == thirdTag {
		r.ready.tag = fourthTag
	} else {
		r.ready.tag = thirdTag
	}
	if r.ready.section.Configure(ctx, fmt.Sprint(tagLine, r.ready.tag)) != nil {
		r.ready.close() // ospfd has restarted, or the entry was removed
	}
	return r.ready.section != nil
}
