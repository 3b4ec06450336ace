//go:build lab

package redistribution

import (
	"context"
	"errors"
	"net/netip"
	"strings"
	"testing"

	"srr/internal/frr/frrpair"
	"srr/internal/frr/vty"
)

// TestLabRetag: it announces again by the session that waits, and also when that is of no use.
func TestLabRetag(t *testing.T) {
	n, peer := frrpair.Pair(t, "shr", frrpair.Conf{OSPFd: ospf("10.0.0.1", tuned)}, frrpair.Conf{OSPFd: ospf("10.0.0.2", tuned)})
	r := New(n.VTY)
	running := func() string { return n.Show(t, vty.OSPFd, "show running-config") }
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	announced := func(metric int) {
		t.Helper()
		frrpair.Eventually(t, patience, "announcement", func() bool { return seen(t, peer, p1) == metric })
	}
	settle := func() {
		t.Helper()
		for range 2 { // the second finds nothing to repair
			_, err := r.Ensure(t.Context(), prefixes(p1))
			must(err)
		}
		announced(BaseMetric)
	}
	retag := func(why, tags string) {
		t.Helper()
		before := sequence(t, peer, p1)
		must(r.Retag(t.Context()))
		frrpair.Eventually(t, patience, "a new LSA "+why, func() bool {
			_, tag, _ := strings.Cut(peer.Show(t, vty.OSPFd, "show ip ospf database external"), "External Route Tag: ")
			return sequence(t, peer, p1) != before && tag != "" && strings.Contains(tags, tag[:1])
		})
	}
	const bySession, byTouch = "34", "12"

	n.IP(t, "addr", "add", p1, "dev", "lo")
	settle()
	for range 3 {
		retag("at rest", bySession)
	}
	must(r.Touch(t.Context()))
	retag("after a touch", bySession)

	must(setMetric(t, r, netip.MustParsePrefix(p1), 999))
	announced(999)
	retag("with a lower metric", byTouch)
	_, err := r.Ensure(t.Context(), prefixes(p1))
	must(err)
	retag("with a lower metric, after a look", byTouch)
	must(setMetric(t, r, netip.MustParsePrefix(p1), BaseMetric))
	settle()

	// An entry that the session made anew would permit every connected route.
	must(n.VTY.Configure(t.Context(), vty.OSPFd, "no "+entryLine(shortcut)))
	retag("without the shortcut", byTouch)
	settle()
	if strings.Contains(running(), entryLine(shortcut)) {
		t.Fatalf("the shortcut is back:\n%s", running())
	}

	for _, ending := range []string{"restart", "undo"} {
		n.Kill(vty.OSPFd)
		n.Start(t, vty.OSPFd)
		if err := r.Retag(t.Context()); !errors.Is(err, ErrForeign) {
			t.Fatalf("an ospfd that knows nothing of us: %v", err)
		}
		settle()
		retag("before the "+ending, bySession)
	}
	must(r.Undo(t.Context()))
	if err := r.Retag(t.Context()); err == nil || strings.Contains(running(), name) {
		t.Errorf("after Undo: %v\n%s", err, running())
	}
}

// overtaken is an ospfd in which another session acts just before Enter.
type overtaken struct {
	*vty.Client
	lines []string
}

func (o overtaken) Enter(ctx context.Context, daemon, line string) (*vty.Section, error) {
	if err := o.Configure(ctx, daemon, o.lines...); err != nil {
		return nil, err
	}
	return o.Client.Enter(ctx, daemon, line)
}

// TestLabShortcutRemovedBeforeEnter: frr-reload removes lines one by one, possibly right after a check.
func TestLabShortcutRemovedBeforeEnter(t *testing.T) {
	const private = "10.99.0.1/32"
	n, peer := frrpair.Pair(t, "she", frrpair.Conf{OSPFd: ospf("10.0.0.1", tuned)}, frrpair.Conf{OSPFd: ospf("10.0.0.2", tuned)})
	r := New(overtaken{n.VTY, []string{"no " + entryLine(shortcut)}})
	for range 2 { // the second enters
		if _, err := r.Ensure(t.Context(), prefixes(p1)); err != nil {
			t.Fatal(err)
		}
	}
	n.IP(t, "addr", "add", private, "dev", "lo")
	n.IP(t, "addr", "add", p1, "dev", "lo")
	frrpair.Eventually(t, patience, "announcement", func() bool { return seen(t, peer, p1) == BaseMetric })
	if seen(t, peer, private) == BaseMetric {
		t.Errorf("%s is announced, which is no service's:\n%s", private, n.Show(t, vty.OSPFd, "show running-config"))
	}
}
