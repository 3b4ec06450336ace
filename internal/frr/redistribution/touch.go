package redistribution

import (
	"context"
	"fmt"
	"slices"
)

const tagLine = "set tag "

// Tags that Touch puts into the announcements, in turn (external route tag, RFC
// 2328, A.4.5). They mean nothing.
const (
	firstTag  = 1
	secondTag = 2
)

// Anew takes our redistribution away and makes it again, so that zebra tells ospfd all connected
// routes once more. Until then nothing is announced. ErrForeign if it is the operator's.
func (r *Redistributor) Anew(ctx context.Context) error {
	_, err := r.changeOwn(ctx, "redistribute anew", r.write, func(*running) ([]string, error) {
		return []string{"router ospf", "no redistribute connected", redistribute, "exit"}, nil
	})
	return err
}

// Touch has ospfd originate everything anew that it announces, with
// another tag. A router takes the paths of external routes anew a second after the
// topology has changed (ospfd 8.4.4, not configurable), but that of a changed
// external LSA at once. ErrForeign if the redistribution is the operator's.
func (r *Redistributor) Touch(ctx context.Context) error {
	_, err := r.changeOwn(ctx, "touch the announcements", r.writeAtOnce, func(is *running) (lines []string, err error) {
		entries := is.baseEntries()
		if n := len(entries); n == 0 || entries[n-1].seq != BaseMetric {
			return nil, fmt.Errorf("touch the announcements: route-map %s is not what it was made", name)
		}
		for _, e := range entries { // alike, so that nothing changes with the shortcut
			lines = append(lines, entryLines(e.seq, entries[0].otherTag())...)
		}
		for _, e := range is.maps[name] {
			if !e.base() && e.expected() && len(is.levelPrefixes(e.seq)) > 0 {
				lines = append(lines, entryLines(e.seq, e.otherTag())...)
			}
		}
		return lines, nil
	})
	return err
}

// otherTag is the line for the tag that the entry does not set.
func (e entry) otherTag() string {
	if first := fmt.Sprint(tagLine, firstTag); !slices.Contains(e.lines, first) {
		return first
	}
	return fmt.Sprint(tagLine, secondTag)
}
