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

// Recreate takes our redistribution away and makes it again, so that zebra tells ospfd all connected
// routes once more. Until then nothing is announced. ErrForeign if it is the operator's.
func (r *Redistributor) Recreate(ctx context.Context) error {
	_, err := r.changeOwn(ctx, "redistribute anew", func(*running) ([]string, error) {
		return []string{"router ospf", "no redistribute connected", redistribute, "exit"}, nil
	})
	return err
}

// Touch has ospfd originate everything anew that it announces, with
// another tag. A router takes the paths of external routes anew a second after the
// topology has changed (ospfd 8.4.4, not configurable), but that of a changed
// external LSA at once. ErrForeign if the redistribution is the operator's.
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

// tagLines type a tag into the entry, and what it matches again: where somebody has removed it since
// it was read, they make a new one, which would permit everything.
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

// open types the match line again, which changes nothing as a rule: where somebody has removed the
// shortcut since the look, entering has made one that permits everything. Retag does without what fails.
func (r *ready) open(ctx context.Context, v VTY) {
	var err error
	if r.section, err = v.Enter(ctx, vty.OSPFd, entryLine(shortcut)); err != nil {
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

// keepReady opens that session or closes it. It is opened only after a look that found nothing to mend.
func (r *Redistributor) keepReady(ctx context.Context, settled bool) {
	switch {
	case !settled || r.undone.Load():
		r.ready.close()
	case r.ready.section == nil:
		r.ready.open(ctx, r.vty)
	}
}

// Retag is Touch for a caller in a hurry: one line, where a session is ready for it. Only Touch
// is sure to work, and leaves all entries with the same tag, so one should follow.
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
		r.ready.close() // ospfd was started anew, or the entry removed
	}
	return r.ready.section != nil
}
