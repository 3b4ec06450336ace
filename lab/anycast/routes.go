package anycast

import (
	"context"
	"fmt"
	"net/netip"
	"slices"

	"srr/lab"
)

// checkNextHops fails unless the router's next hops to each address are exactly these hosts.
func checkNextHops(l *lab.Lab, want []string, addresses ...netip.Addr) error {
	for _, a := range addresses {
		got, err := l.NextHops("r1", a)
		if err != nil {
			return err
		}
		if !slices.Equal(got, want) {
			return fmt.Errorf("r1 sends %s to %v, want %v", a, got, want)
		}
	}
	return nil
}

// awaitNextHops waits until checkNextHops succeeds.
func awaitNextHops(ctx context.Context, l *lab.Lab, want []string, addresses ...netip.Addr) error {
	return waiting.Wait(ctx, "the next hops of r1", func() error { return checkNextHops(l, want, addresses...) })
}
