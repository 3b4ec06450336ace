package daemon_test

import (
	"slices"
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/daemon/daemontest"
)

func TestEffectsNameAllThatStops(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c := newSharedCluster(t, 3)
		n1, n2 := c.members[0], c.members[1]
		const web = "  web: {addresses: [" + convergentSubnet + "1], group: shop"
		const dns = "  dns: {addresses: [" + convergentSubnet + "2], group: shop"
		const job = "  job: {addresses: [" + convergentSubnet + "3], per-node: {n2: {preference: 200}}}\n"
		n1.change(applying(web + "}\n" + dns + ", critical: false}\n" + job + "groups:\n  shop: {per-node: {n2: {preference: 200}}}\n"))
		for _, name := range []string{"web", "dns", "job"} {
			n2.await(name, func(*api.Snapshot) bool {
				i := n2.instance(name)
				return i.Runs()
			})
		}
		for text, want := range map[string][]string{
			web + ", release: verified}\n": {
				"web is stopped on n2, and starts again with the new definition", "dns is stopped on n2, and starts again with its group",
			},
			dns + ", critical: false, release: verified}\n":                {"dns is stopped on n2, and starts again with the new definition"},
			"  job: {addresses: [" + convergentSubnet + "3], nodes: []}\n": {"job is stopped on n2, and has no node left"},
		} {
			change := applying(text)
			change.DryRun = true
			if got := n1.change(change).Effects; !slices.Equal(got, want) {
				t.Errorf("%sgot the effects %q, want %q", text, got, want)
			}
		}
	})
}

// Status promises that a withheld service starts after join.alone-after, which one with a lost definition never does.
func TestLostDefinitionIsNotWithheld(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c, n1, n2 := foundPair(t)
		witness := c.addWitness()
		n1.change(applying("  db: {addresses: [10.71.100.9], exclusion: strict}\n  job: {addresses: [10.71.100.8], exclusion: strict}\n"))
		n2.halt()
		lost := n1.change(applying("  db: {addresses: [10.71.100.9], exclusion: strict, preference: 110}\n", "n2"))
		n1.await("the revision on the witness", func(s *api.Snapshot) bool { return s.Shared.Member("w").Revision == lost.Revision })
		n1.halt()
		n2.startAsConfigured()
		n2.await("the revision of the witness", func(s *api.Snapshot) bool { return s.Shared.Revision == lost.Revision })
		witness.halt()
		n2.halt()
		n2.startAsConfigured()
		time.Sleep(20 * time.Second)
		n2.await("job alone to be withheld", func(s *api.Snapshot) bool { return slices.Equal(s.Shared.Withheld, []string{"job"}) })
	})
}
