package pacemaker

import (
	"cmp"
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"srr/internal/config"
	"srr/internal/migrate"
	core "srr/internal/service"
	"srr/sim/host"
	"srr/sim/script"
)

var schedulerDir = flag.String("scheduler", "", "the directory cts/scheduler of Pacemaker's source code")

// TestSchedulerInputs imports Pacemaker's own test inputs, runs the result in the simulator, and compares the placement
// with Pacemaker's expected one.
func TestSchedulerInputs(t *testing.T) {
	if *schedulerDir == "" {
		t.Skip("needs -scheduler DIRECTORY")
	}
	paths, _ := filepath.Glob(filepath.Join(*schedulerDir, "xml", "*.xml"))
	if len(paths) == 0 {
		t.Fatal("no inputs")
	}
	counts := map[string]int{}
	for _, path := range paths {
		name := strings.TrimSuffix(filepath.Base(path), ".xml")
		source, err := ReadSource(path)
		if err != nil {
			t.Fatal(err)
		}
		r, err := Import(t.Context(), Options{Sources: []Source{source}, Peers: inventPeers(source)})
		if err != nil {
			counts["input: error"]++
			t.Logf("%s: %v", name, err)
			continue
		}
		switch refused := slices.ContainsFunc(r.cluster.units, (*unit).refused); {
		case len(r.Files) == 0:
			counts["input: no group imported"]++
			continue
		case refused:
			counts["input: some groups refused"]++
		default:
			counts["input: no group refused"]++
		}
		summary, _ := os.ReadFile(filepath.Join(*schedulerDir, "summary", name+".summary"))
		if !strings.Contains(string(summary), "Revised Cluster Status") || disturbed.Match(summary) || failureHistory.Match(source.Data) ||
			!quorate.Match(source.Data) && r.cluster.properties.text("no-quorum-policy") != "ignore" {
			counts["imported, not compared: failures, no quorum, or operations in progress"]++
			continue
		}
		counts["imported, compared"]++
		comparePlacement(t, name, r.cluster, string(summary), counts)
	}
	for _, key := range slices.Sorted(maps.Keys(counts)) {
		t.Logf("%4d %s", counts[key], key)
	}
}

var (
	disturbed      = regexp.MustCompile(`FAILED|UNCLEAN|pending|blocked|BLOCKED|unmanaged|maintenance|Fence \(|LOCKED|Starting|Stopping|Migrating`)
	failureHistory = regexp.MustCompile(`name="fail-count-|_last_failure_0"[^>]*rc-code="[1-6]"`)
	quorate        = regexp.MustCompile(`have-quorum="(1|true)"`)
	onlineNodes    = regexp.MustCompile(`\* Online: \[ (.*) \]`)
	startedOn      = regexp.MustCompile(`\* (\S+)\t\(\S+\):\t Started (\S+)`)
)

func inventPeers(source Source) (peers []string) {
	in, _ := parseSources([]Source{source})
	for i, e := range in.configuration.child("nodes").all("node") {
		if among(cmp.Or(e.attr("type"), "member"), "member normal") {
			peers = append(peers, fmt.Sprintf("%s=198.51.100.%d", e.attr("uname"), i+1))
		}
	}
	return peers
}

// placementIn returns the node of each started resource in one status of a summary.
func placementIn(c *cluster, status string) map[string]*node {
	placement := map[string]*node{}
	for _, m := range startedOn.FindAllStringSubmatch(status, -1) {
		placement[m[1]] = cmp.Or(c.node(m[2]), &node{name: m[2]})
	}
	return placement
}

// explanations are the notes that state a difference of placement.
var explanations = regexp.MustCompile(`no order between groups|optional colocation|becomes avoid|does not avoid|left by a move|` +
	`checks the clone|runs no part of the group|becomes a ban|is not a server|outweighs only some|activate: manual from the group|resource-stickiness|multiple-active`)

func comparePlacement(t *testing.T, name string, c *cluster, summary string, counts map[string]int) {
	current, revised, _ := strings.Cut(summary, "Revised Cluster Status")
	current, _, _ = strings.Cut(current, "Transition Summary")
	var online []*node
	if m := onlineNodes.FindStringSubmatch(revised); m != nil {
		online = slices.DeleteFunc(slices.Clone(c.nodes), func(n *node) bool {
			return !among(n.uname, m[1]) || strings.Contains(summary, "do_shutdown on "+n.uname+"\n")
		})
	}
	before, want := placementIn(c, current), placementIn(c, revised)
	got := simulate(t, c, online, before)
	for _, u := range c.imported() {
		if slices.ContainsFunc(u.members(), (*resource).promotable) || len(u.pings) > 0 {
			counts["group: not compared, a promotion score or ping decides"]++
			continue
		}
		verdict, difference := "group: same services on the same node", ""
		for _, s := range u.services {
			ours, theirs := got[s.name], want[s.from.id]
			together := theirs == want[u.anchor().from.id]
			switch {
			case ours == theirs:
			case ours != nil && theirs != nil && together && slices.Contains(u.nodes, theirs) && u.preference[ours] == u.preference[theirs]:
				verdict = "group: same services together, on another of equal nodes"
				if s == u.anchor() && len(u.scores) > 0 {
					t.Logf("%s: %s has location constraints, and %s ties with Pacemaker's %s", name, u.name, ours.name, theirs.name)
				}
			default:
				difference = fmt.Sprintf("%s runs on %q, with Pacemaker on %q", s.name, cmp.Or(ours, &node{}).name, cmp.Or(theirs, &node{}).name)
			}
		}
		if difference != "" {
			verdict = "group: differs, as a note states"
			if note := explanation(c, u, want[u.anchor().from.id]); note != "" {
				t.Logf("%s: %s: %s", name, difference, note)
			} else {
				verdict = "group: differs without a note"
				t.Errorf("%s: %s", name, difference)
			}
		}
		counts[verdict]++
	}
}

func explanation(c *cluster, u *unit, pacemakers *node) string {
	const onlyServers = "imported services run only on the servers"
	for _, other := range c.units {
		stated := slices.ContainsFunc(other.refusals, func(n migrate.Note) bool { return strings.Contains(n.Text, onlyServers) })
		if stated && pacemakers != nil && !slices.Contains(c.nodes, pacemakers) {
			return onlyServers
		}
	}
	for _, note := range u.notes {
		if found := explanations.FindString(note.Text); found != "" {
			return found
		}
	}
	return ""
}

// simulate boots the online nodes with the imported definitions, moves each group to its node in before, and returns
// where the services run after that.
func simulate(t *testing.T, c *cluster, online []*node, before map[string]*node) map[string]*node {
	t.Helper()
	w := script.New(1, func(*host.Effect) {})
	do := func(format string, args ...any) {
		if err := w.Do(fmt.Sprintf(format, args...)); err != nil {
			t.Fatal(err)
		}
	}
	settle := func() {
		if err := w.Run(nil, w.Queue.Now()+30*time.Second, func() bool { return false }); err != nil {
			t.Fatal(err)
		}
	}
	hosts := "voter-a voter-b voter-c " + strings.Join(names(online), " ")
	do("router gateway")
	do("host %s", hosts)
	do("lan lan gateway %s", hosts)
	do("quorum voter-a voter-b voter-c")
	do("boot")
	shared, _ := c.sharedConfiguration()
	for _, n := range online {
		loaded, err := config.LoadShared(t.Context(), "srr.yaml", c.mainFile(n), shared)
		if err != nil {
			t.Fatal(err)
		}
		var specs []core.Spec
		for _, s := range loaded.Services {
			specs = append(specs, s.Spec)
			w.Declare(s.Spec)
		}
		w.Host(n.name).PowerOff()
		w.Host(n.name).Reconfigure(specs)
		w.Host(n.name).PowerOn()
	}
	settle()
	var undo []string
	for _, u := range c.imported() {
		if n := before[u.anchor().from.id]; slices.Contains(online, n) && slices.Contains(u.nodes, n) {
			do("do %s move %s %s", n.name, u.anchor().name, n.name)
			undo = append(undo, fmt.Sprintf("do %s unmove %s", n.name, u.anchor().name))
		}
	}
	if len(undo) > 0 {
		settle()
		for _, command := range undo {
			do("%s", command)
		}
		settle()
	}
	placement := map[string]*node{}
	for _, n := range online {
		for _, s := range w.Host(n.name).Services() {
			if w.Host(n.name).Runs(s.Name) || w.Host(n.name).Announces(s.Name) {
				placement[s.Name] = n
			}
		}
	}
	return placement
}
