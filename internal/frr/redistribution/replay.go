package redistribution

import (
	"context"
	"fmt"
	"regexp"
	"strconv"

	"srr/internal/frr/vty"
)

var maximumPaths = regexp.MustCompile(`Maximum multiple paths\(ECMP\) supported (\d+)`)

// Replay makes ospfd resend all its routes to zebra. ospfd sends only changes, so a zebra that restarted alone never
// learns the other routes (all releases up to 10.7, measured with 8.4.4). Changing the maximum number of equal-cost
// paths makes ospfd rebuild its table; the original value is restored at once.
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

// redistributed matches the number of IPv4 routes that zebra has sent to ospfd, in `show zebra client`.
var redistributed = regexp.MustCompile(`(?ms)^Client: ospf\s.*?^Redist:v4 +(\d+)`)

// Resubscribe has a zebra that was restarted alone send ospfd the connected routes again, and reports whether that was
// needed. ospfd does not subscribe to the new one (8.4 to 10.7), so no address would come or go any more. It is done
// only then: the announcements are briefly withdrawn, and a second time ospfd 8.4 would not get the old addresses back.
// ErrForeign if the redistribution is the operator's.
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
