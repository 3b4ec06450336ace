//go:build lab

package ospf_test

import (
	"testing"

	"srr/internal/medium"
	"srr/internal/medium/mediumtest"
	"srr/internal/service"
)

// TestAreaGoes: an area of ospfd's configuration goes. From FRR 10.4 on ospfd then notifies no LSA until another area
// is added; all records arrive nevertheless.
func TestAreaGoes(t *testing.T) {
	n := newNetwork(t)
	a, b := mediumtest.Observe(t, n, 0), mediumtest.Observe(t, n, 1)
	for _, o := range []*mediumtest.Observer{a, b} {
		o.Wait("up", limit, func(v *mediumtest.View) bool { return v.Up && len(v.Links.Full) > 0 })
	}
	polled := func(v *mediumtest.View) (polled bool) {
		for _, e := range v.Events {
			if e, ok := e.(medium.Polled); ok {
				polled = e.Err != nil
			}
		}
		return polled
	}
	node := instance(0, 1, service.Scope{})
	node.Instance, node.Node = nil, &medium.Node{Name: "n0"}
	counter := uint64(0)
	speak := func() {
		t.Helper()
		counter++
		r, s := instance(0, counter, service.Scope{}), instance(1, counter, service.Scope{})
		a.Set(node, r)
		own := a.Wait("its own record", limit, has(r))
		b.Set(s)
		t.Logf("its own record after %s, that of the neighbor after %s", own, a.Wait("that of the neighbor", limit, has(s)))
	}
	speak()
	n.Vtysh("n0", "configure terminal", "router ospf", "area 5 stub")
	n.Vtysh("n0", "configure terminal", "router ospf", "no area 5 stub")
	for range 5 {
		speak()
	}
	a.Wait("", 0, func(v *mediumtest.View) bool { t.Log("ospfd has ceased to tell of changes:", polled(v)); return true })
	n.Vtysh("n0", "configure terminal", "router ospf", "area 6 stub")
	a.Wait("told again, though nothing has changed", limit, func(v *mediumtest.View) bool { return !polled(v) })
}
