package timeline

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"srr/internal/api"
)

const outageAfter = 5 * time.Second

var epoch = time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)

func at(seconds float64) time.Time { return epoch.Add(time.Duration(seconds * float64(time.Second))) }

func summaries(entries []Entry) (lines []string) {
	for _, e := range entries {
		lines = append(lines, fmt.Sprintf("%s %s %s (%s)", e.Kind, e.Subject(), e.Summary(), e.Phases))
	}
	return lines
}

// TestAccountsAreMerged lets a service fail back and forth, as seen by three nodes with different clocks, of which some
// have lost their journals.
func TestAccountsAreMerged(t *testing.T) {
	nodes := []string{"n1", "n2", "n3"}
	for seed := range uint64(200) {
		r := rand.New(rand.NewPCG(seed, 0))
		observers := nodes[r.IntN(len(nodes)):]
		skew := map[string]float64{"n1": 4*r.Float64() - 2, "n2": 4*r.Float64() - 2}
		var events []api.Event
		var want []string
		now := 0.0
		for i := range 6 {
			from, to := nodes[i%2], nodes[(i+1)%2]
			down := 20 * r.Float64()
			now += 5 + 30*r.Float64()
			for _, n := range observers {
				e := api.Event{Node: n, Service: "web", Origin: from, Detail: "cause"}
				if down > outageAfter.Seconds() {
					outage := e
					outage.Kind, outage.Time, outage.TookSeconds = api.EventOutage, at(now+skew[n]+outageAfter.Seconds()), outageAfter.Seconds()
					events = append(events, outage)
				}
				e.Kind, e.Time, e.TookSeconds, e.Target = api.EventFailover, at(now+skew[n]+down), down, to
				events = append(events, e)
				if n == to {
					events = append(events, api.Event{Node: n, Service: "web", Kind: api.EventTakeover, Time: e.Time, Detail: "phases"})
				}
			}
			now += down
			want = append(want, api.EventFailover+" "+from+" "+to)
		}
		var got []string
		for _, e := range Merge(events) {
			got = append(got, e.Kind+" "+e.From+" "+e.To)
		}
		if !slices.Equal(got, want) {
			t.Fatalf("seed %d: entries %q, want %q", seed, got, want)
		}
	}
}

// The claim identifies a failover, however wrong the clocks are.
func TestAccountsWithWrongClocks(t *testing.T) {
	var events []api.Event
	for node, skew := range map[string]float64{"n1": -3600, "n2": 0, "n3": 45} {
		for i, now := range []float64{0, 60} {
			e := api.Event{Node: node, Service: "web", Origin: "n1", Detail: "cause"}
			e.Kind, e.Time, e.TookSeconds = api.EventOutage, at(now+skew+5), 5
			events = append(events, e)
			e.Kind, e.Time, e.TookSeconds = api.EventFailover, at(now+skew+8), 8
			e.Target = "n2"
			e.Claim = uint64(7 + 2*i)
			events = append(events, e)
		}
	}
	const failover = "failover web from n1 to n2: cause; not served for 8s ()"
	if got := summaries(Merge(events)); !slices.Equal(got, []string{failover, failover}) {
		t.Errorf("entries %q, want two failovers", got)
	}
}

func TestEntries(t *testing.T) {
	events := []api.Event{
		{Node: "n1", Time: at(0), Service: "old", Reason: "took over", Detail: "phases of 1.0.0"},
		{Node: "n1", Time: at(1), Service: "old", To: "active/started"},
		{Node: "n1", Time: at(105), Service: "db", Kind: api.EventOutage, Origin: "n1", Detail: "no quorum", TookSeconds: 5},
		{Node: "n1", Time: at(160), Service: "db", Kind: api.EventOutageOver, Origin: "n1", Detail: "no quorum", TookSeconds: 60},
		{Node: "n1", Time: at(305), Service: "db", Kind: api.EventOutage, Origin: "n1", Detail: "no quorum", TookSeconds: 5},
	}
	for i := range 5 {
		events = append(events, api.Event{
			Node: "n1", Time: at(200 + float64(i)), Service: fmt.Sprint("s", i), Kind: api.EventMove, Origin: "n1", Target: "n2", Detail: "n1 is drained", StopSeconds: 2,
		})
	}
	want := []string{
		"start old on n1 (phases of 1.0.0)",
		"outage db no quorum; not served for 1m0s ()",
		"move s0, s1, s2 and 2 more from n1 to n2: n1 is drained (2s to stop on n1)",
		"outage db no quorum; no end is recorded ()",
	}
	if got := summaries(Merge(events)); !slices.Equal(got, want) {
		t.Errorf("entries\n%q, want\n%q", got, want)
	}
}

func TestEachCrashIsAnEntry(t *testing.T) {
	entries := Merge([]api.Event{
		{Node: "n1", Time: at(1), Service: "web", Kind: api.EventCrash, Detail: "web.service"},
		{Node: "n1", Time: at(8), Service: "web", Kind: api.EventCrash, Detail: "web.service"},
	})
	if len(entries) != 2 {
		t.Fatalf("the entries are %+v, want two", entries)
	}
	if got, want := entries[0].Summary(), "restarted by systemd on n1: web.service"; got != want {
		t.Errorf("the summary is %q, want %q", got, want)
	}
}

func TestSummaries(t *testing.T) {
	over := func(node, service, origin string, end, took float64) api.Event {
		return api.Event{
			Node: node, Time: at(end), Service: service, Kind: api.EventOutageOver, Origin: origin, Detail: "why", TookSeconds: took,
		}
	}
	guessed := over("n2", "web", "", 100, 90)
	guessed.Uncertain = true
	shutdown := func(node string) api.Event {
		return api.Event{Node: node, Time: at(1), Kind: api.EventServer, Origin: "n1", Detail: "has shut down"}
	}
	for want, events := range map[string][]api.Event{
		"outage db, web why; not served for 17s (db), 4s (web) ()": {over("n1", "web", "n1", 4, 4), over("n1", "db", "n1", 17, 17)},
		"outage web why; not served for 30s ()":                    {over("n1", "web", "n1", 10, 10), over("n1", "web", "n1", 30.1, 20)},
		"outage web why; not served for at most 1m30s ()":          {guessed},
		"outage web why; not served for 42s ()":                    {guessed, over("n1", "web", "", 100, 42)},
		"server n1 has shut down ()":                               {shutdown("n1"), shutdown("n2")},
	} {
		if got := summaries(Merge(events)); !slices.Equal(got, []string{want}) {
			t.Errorf("entries %q, want only %q", got, want)
		}
	}
}

// The last signs of service that two nodes have seen can be several check intervals apart.
func TestOutageWithDifferentBeginningsIsOneEntry(t *testing.T) {
	account := func(node, kind string, began, now float64) api.Event {
		return api.Event{Node: node, Time: at(now), Service: "web", Kind: kind, Origin: "n1", TookSeconds: now - began}
	}
	for seed := range uint64(100) {
		r := rand.New(rand.NewPCG(seed, 0))
		began := 100 * r.Float64()
		events := []api.Event{
			account("n1", api.EventOutage, 100*r.Float64(), 105+r.Float64()),
			account("n2", api.EventOutage, began, 105+r.Float64()),
			account("n2", api.EventOutageOver, began, 200), // n1 has died meanwhile
			account("n2", api.EventOutage, 300, 305),
		}
		for known, want := range map[int]int{2: 1, 3: 1, 4: 2} {
			if got := summaries(Merge(events[:known])); len(got) != want {
				t.Fatalf("seed %d: %d events make the entries %q, want %d", seed, known, got, want)
			}
		}
	}
}
