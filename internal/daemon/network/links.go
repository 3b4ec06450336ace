package network

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"srr/internal/alarm"
	"srr/internal/base/clock"
	"srr/internal/base/sockets"
	"srr/internal/base/subnet"
	"srr/internal/config"
	"srr/internal/doctor"
	"srr/internal/transport"
)

// Connections use one link of a member at a time, so the loss of another one would go unnoticed until it is needed.
const (
	linkTestEvery   = 3 * time.Second
	linkTestTimeout = 1500 * time.Millisecond // one retransmission
	linkTestsFailed = 2                       // in a row raise the alarm
)

// testLinks raises an alarm for each member that is reachable at some of its addresses, but not at all.
func (n *Network) testLinks(ctx context.Context) {
	failed := map[string]int{}
	for range clock.Every(ctx, linkTestEvery) {
		c := n.host.Config().Config
		faults := linkFaults(ctx, n.host.Sockets, c)
		for name := range failed {
			if faults[name] == "" {
				n.raise(alarm.LinkLost, name, "")
			}
		}
		maps.DeleteFunc(failed, func(name string, _ int) bool { return faults[name] == "" })
		for name, text := range faults {
			failed[name]++
			if failed[name] >= linkTestsFailed+int(c.Tolerance/linkTestEvery) {
				n.raise(alarm.LinkLost, name, text)
			}
		}
	}
}

// linkFaults describes the lost links of the other members, by name.
func linkFaults(ctx context.Context, network sockets.Dialer, c *config.Config) map[string]string {
	var mu sync.Mutex
	var tests sync.WaitGroup
	faults := map[string]string{}
	for name := range c.Links {
		first, listens := c.MemberAddress(name)
		if name == c.Name || !listens {
			continue
		}
		tests.Go(func() {
			text := describeLinks(ctx, network, name, transport.Links(c.LinksOf).Of(name, first))
			mu.Lock()
			defer mu.Unlock()
			if text != "" {
				faults[name] = text
			}
		})
	}
	tests.Wait()
	return faults
}

// linkFindings lists the links of all members, and tests them.
func (n *Network) linkFindings(ctx context.Context, c *config.Config) (all []doctor.Finding) {
	faults := linkFaults(ctx, n.host.Sockets, c)
	for _, a := range c.Links[c.Name] {
		if !subnet.HasAny(n.host.Interfaces, []netip.Addr{a}) {
			faults[c.Name] = fmt.Sprintf("no interface of this host has %s", a)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(c.Links)) {
		f := doctor.Finding{Name: "links", On: name, Level: doctor.OK, Is: strings.Trim(fmt.Sprint(c.Links[name]), "[]")}
		if faults[name] != "" {
			f.Level, f.Is, f.Want, f.Gain = doctor.Warn, faults[name], "the member reachable at "+f.Is, "the cluster survives the loss of any one network"
		}
		all = append(all, f)
	}
	return all
}

// describeLinks returns "" if all links work, or none does: other alarms cover a member that is down.
func describeLinks(ctx context.Context, network sockets.Dialer, name string, all []netip.AddrPort) string {
	errs := make([]error, len(all))
	var tests sync.WaitGroup
	for k, at := range all {
		tests.Go(func() { errs[k] = transport.CheckLink(ctx, network, at, linkTestTimeout) })
	}
	tests.Wait()
	// A member that hangs responds to no frame, so only a response on another link puts the blame on this one.
	responds := slices.Contains(errs, nil)
	var lost []string
	for k, err := range errs {
		address := all[k].Addr().String()
		switch {
		case errors.Is(err, transport.ErrLargeFrame):
			if responds {
				lost = append(lost, address+" (large frames are dropped: check the MTU)")
			}
		case errors.Is(err, syscall.ECONNREFUSED):
			lost = append(lost, address+" (connection refused)")
		case err != nil:
			lost = append(lost, address)
		}
	}
	if len(lost) == 0 || len(lost) == len(all) {
		return ""
	}
	return fmt.Sprintf("%s is unreachable at %s, and has %d of %d links left", name, strings.Join(lost, " and "), len(all)-len(lost), len(all))
}
