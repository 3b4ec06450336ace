package redistribution

import (
	"context"
	"fmt"
	"regexp"
	"strconv"

	"srr/internal/frr/vty"
)

var maximumPaths = regexp.MustCompile(`Maximum multiple paths\(ECMP\) supported (\d+)`)

// Replay has ospfd tell zebra all its routes again. It tells only what changes, so that a
// zebra that was restarted alone never learns the others, and this host has no way to them
// (all releases up to 10.7, measured with 8.4.4). With another number of equal paths than
// before, ospfd makes its whole table anew; the number that was set is set again at once.
func (r *Redistributor) Replay(ctx context.Context) error {
	if err := r.lock(ctx); err != nil {
		return err
	}
	defer r.unlock()
	text, err := r.vty.Show(ctx, vty.OSPFd, "show ip ospf")
	if err != nil {
		return fmt.Errorf("%w: %w", ErrUnread, err)
	}
	m := maximumPaths.FindSubmatch(text)
	if m == nil {
		return ErrNoRouter
	}
	paths, err := strconv.Atoi(string(m[1]))
	if err != nil {
		return fmt.Errorf("%w: %w", ErrUnread, err)
	}
	other := paths - 1
	if other < 1 {
		other = paths + 1
	}
	return r.write(ctx, []string{"router ospf", fmt.Sprint("maximum-paths ", other), fmt.Sprint("maximum-paths ", paths), "exit"})
}

// redistributed is how many IPv4 routes zebra has told ospfd of, in `show zebra client`.
var redistributed = regexp.MustCompile(`(?ms)^Client: ospf\s.*?^Redist:v4 +(\d+)`)

// Resubscribe has a zebra that was restarted alone tell ospfd the connected routes again, and reports
// whether that was needed. ospfd forgets to ask the new one (8.4 to 10.7), so no address would come or go
// any more. It is done only then: the announcements are away for a moment, and a second time ospfd 8.4
// would not get the old addresses back. ErrForeign if the redistribution is the operator's.
func (r *Redistributor) Resubscribe(ctx context.Context) (needed bool, err error) {
	clients, err := r.vty.Show(ctx, vty.Zebra, "show zebra client")
	if err != nil {
		return false, fmt.Errorf("ask zebra for its clients: %w", err)
	}
	if m := redistributed.FindSubmatch(clients); m == nil || string(m[1]) != "0" {
		return false, nil
	}
	return true, r.Recreate(ctx)
}
