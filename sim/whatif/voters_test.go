package whatif

import (
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"srr/internal/lease"
	"srr/internal/node/membership"
)

// ledger is strict, on two of three hosts that vote.
const ledger = three + "service ledger strict on=n1,n2 pref=n1:300\nquorum n1 n2 n3\nboot"

// TestVoters checks which services the loss of voters stops.
func TestVoters(t *testing.T) {
	for name, c := range map[string]struct{ before, ask, want, why string }{
		"the holder":                {"", "power-off n1", "ledger: n1 -> n2", ""},
		"the third voter":           {"", "power-off n3", "", ""},
		"two of three voters":       {"", "power-off n2; power-off n3", "ledger: n1 -> ", "voters"},
		"the last but one voter":    {"power-off n3", "power-off n2", "ledger: n1 -> ", "voters"},
		"the holder, and one voter": {"power-off n3", "power-off n1", "ledger: n1 -> ", "voters"},
		"a planned move":            {"", "move ledger n2", "ledger: n1 -> n2", ""},
		"a voter that comes back":   {"power-off n3\npower-off n2", "power-on n3", "ledger:  -> n1", ""},
	} {
		t.Run(name, func(t *testing.T) {
			r := newReality(t, ledger)
			if c.before != "" {
				r.pass(2*time.Minute, c.before)
			}
			a := r.ask("n1", c.ask)
			if got := moves(a); got != c.want {
				t.Fatalf("%q, want %q", got, c.want)
			}
			if c.why != "" && !strings.Contains(a.Units[0].Why, c.why) {
				t.Errorf("why: %q", a.Units[0].Why)
			}
			if c.ask == "power-off n1" && c.before == "" && (a.Units[0].Gap < 9*time.Second || a.Units[0].Gap > 12*time.Second) {
				t.Errorf("a gap of %s with leases of 10s", a.Units[0].Gap)
			}
		})
	}
}

// TestWitness: a voter without records is placed by its address, and can fail.
func TestWitness(t *testing.T) {
	r := newReality(t, ledger)
	r.pass(2*time.Minute, "power-off n2")
	p := r.snapshot("n1")
	p.Peers = slices.DeleteFunc(p.Peers, func(v membership.NodeView) bool { return v.ID == r.Host("n3").ID })
	for address, want := range map[string]string{
		"11.0.1.9:1":  "power-off 10.0.255.2, power-off pi, link-down 11.0.1.0/24, link-down 10.0.255.2 11.0.1.0/24, link-down pi 11.0.1.0/24",
		"192.0.2.9:1": "power-off pi, link-down n1-pi",
	} {
		p.Quorum.Voters[2].Node, p.Quorum.Voters[2].Address = "pi", netip.MustParseAddrPort(address)
		m, err := New(p)
		if err != nil {
			t.Fatal(err)
		}
		var stops []string
		for _, o := range m.Survives(func() bool { return false }).Failures {
			if len(o.Lost) > 0 && strings.Contains(o.Lost[0].Why, "no majority of the voters") {
				stops = append(stops, o.Line)
			}
		}
		if got := strings.Join(stops, ", "); got != want {
			t.Errorf("at %s these leave ledger without a majority:\n%s, want\n%s", address, got, want)
		}
	}
}

// TestStorageWitness: the servers race and rejoin as real ones do, and the storage is no machine.
func TestStorageWitness(t *testing.T) {
	for name, c := range map[string]struct {
		unusable                 bool
		alone, before, ask, want string
	}{
		"the holder":                     {ask: "power-off n1", want: "ledger: n1 -> n2"},
		"the standby":                    {ask: "power-off n2"},
		"the holder, without storage":    {unusable: true, ask: "power-off n1", want: "ledger: n1 -> "},
		"the standby, without storage":   {unusable: true, ask: "power-off n2", want: "ledger: n1 -> "},
		"the absent server":              {unusable: true, alone: "n1", ask: "power-off n2"},
		"the winner":                     {alone: "n1", before: "power-off n2", ask: "power-off n1; power-on n2", want: "ledger: n1 -> "},
		"a move after the other rejoins": {alone: "n1", ask: "move ledger n2", want: "ledger: n1 -> n2"},
		"the winner after a rejoin":      {alone: "n1", ask: "power-off n1", want: "ledger: n1 -> n2"},
	} {
		t.Run(name, func(t *testing.T) {
			r := newReality(t, ledger)
			if c.before != "" {
				r.pass(2*time.Minute, c.before)
			}
			p := r.snapshot("n1")
			p.Peers = slices.DeleteFunc(p.Peers, func(v membership.NodeView) bool { return v.ID == r.Host("n3").ID })
			p.Quorum.Voters[2] = Voter{Member: lease.Member{Node: "lun", Device: "/dev/sdb"}, Answers: !c.unusable}
			p.Quorum.Alone = c.alone
			m, err := New(r.handedOver(p))
			if err != nil {
				t.Fatal(err)
			}
			a, err := m.Ask(c.ask, func() bool { return false })
			if err != nil {
				t.Fatal(err)
			}
			if got := moves(a); got != c.want {
				t.Errorf("%q, want %q", got, c.want)
			}
			if slices.ContainsFunc(m.machines, func(x *machine) bool { return x.name == "lun" }) {
				t.Error("the storage is a machine")
			}
		})
	}
}
