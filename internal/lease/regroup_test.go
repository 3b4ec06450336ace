package lease

import (
	"maps"
	"math/rand/v2"
	"testing"
	"time"

	"srr/internal/base/seedtest"
)

// regroup says that a unit has other members now.
func (b *testCluster) regroup(node string, services ...string) {
	b.wants[node]["db"] = Want{Services: services}
	b.nodes[node].Set(b.now, b.wants[node])
}

func (b *testCluster) epochs(node string, want map[string]uint64) {
	b.t.Helper()
	if s := b.status[node]["db"]; !s.Held || !maps.Equal(s.Epochs, want) {
		b.t.Errorf("%s at %s: %+v, want %v", node, b.now, s, want)
	}
}

// TestRegroup: a running unit that gains or loses members keeps its lease, although another node waits for it. An added
// service gets an epoch once it has a lease, and a removed one is free.
func TestRegroup(t *testing.T) {
	b := newTestCluster(t)
	b.want("n1", true)
	b.pass(time.Second)
	b.want("n2", true)
	b.pass(time.Second)
	b.wants["pi"]["web"] = Want{Services: []string{"web"}, Free: true}
	b.nodes["pi"].Set(b.now, b.wants["pi"])
	b.pass(time.Second)

	b.regroup("n1", "db", "disk", "mail", "web")
	b.pass(20 * time.Second)
	b.epochs("n1", map[string]uint64{"db": 1, "disk": 1}) // another node holds web
	b.regroup("n1", "db", "disk", "mail")
	b.pass(time.Second)
	b.epochs("n1", map[string]uint64{"db": 1, "disk": 1, "mail": 1})
	delete(b.wants["pi"], "web")
	b.nodes["pi"].Set(b.now, b.wants["pi"])
	b.regroup("n1", "db", "disk", "mail", "web")
	b.pass(2 * time.Second)
	b.epochs("n1", map[string]uint64{"db": 1, "disk": 1, "mail": 1, "web": 2})

	b.regroup("n1", "db", "web")
	b.pass(time.Minute)
	b.epochs("n1", map[string]uint64{"db": 1, "web": 2})
	b.wants["pi"]["mail"] = Want{Services: []string{"mail"}, Free: true}
	b.nodes["pi"].Set(b.now, b.wants["pi"])
	b.pass(time.Second)
	if s := b.status["pi"]["mail"]; s.Epochs["mail"] != 2 {
		t.Errorf("what n1 does not have any more is not free: %+v", s)
	}
	b.expect("n2", "waits for n1")
	b.drop("n1")
	b.pass(12 * time.Second)
	b.expect("n2", "held 2")
}

// TestRegroupAtRestart: srrd is started again with another member in the file.
func TestRegroupAtRestart(t *testing.T) {
	b := newTestCluster(t)
	b.want("n1", true)
	b.pass(2 * time.Second)
	left := b.status["n1"]["db"]
	b.pass(3 * time.Second)
	b.start("n1", b.nodes["n1"].file)
	b.nodes["n1"].Adopt(b.now, "db", []string{"db", "disk"}, Held{Epochs: left.Epochs, At: left.Deadlines})
	b.regroup("n1", "db", "disk", "mail")
	for _, c := range b.nodes["n1"].Changes(b.now) {
		b.status["n1"][c.Unit] = c.Status
	}
	b.expect("n1", "held 1")
	b.pass(time.Minute)
	b.epochs("n1", map[string]uint64{"db": 1, "disk": 1, "mail": 1})
}

// TestRegroupAtRandom: under random regrouping and partitions, no service is held by two nodes, and epochs only rise.
// In the end one node holds the whole group.
func TestRegroupAtRandom(t *testing.T) {
	for seed := range seedtest.Count(uint64(10)) {
		r := rand.New(rand.NewPCG(seed, 0))
		b := newTestCluster(t)
		epochs, holders := map[string]uint64{}, map[string]string{}
		for range 200 {
			node := []string{"n1", "n2", "pi"}[r.IntN(3)]
			switch w := b.wants[node]; r.IntN(6) {
			case 0:
				b.cut[node] = !b.cut[node]
			case 1:
				delete(w, "db")
			case 2: // a service of the group stands alone
				delete(w, "db")
				w["web"] = Want{Services: []string{"web"}}
			default:
				delete(w, "web")
				w["db"] = Want{Services: [][]string{{"db"}, {"db", "disk"}, {"db", "web"}, {"db", "disk", "web"}}[r.IntN(4)]}
			}
			b.nodes[node].Set(b.now, b.wants[node])
			b.pass(time.Duration(r.IntN(3000)) * time.Millisecond)
			held := map[string]string{}
			for node, units := range b.status {
				for _, s := range units {
					for service, epoch := range s.Epochs {
						if !s.Held || b.now >= s.Deadlines.End {
							continue
						}
						if held[service] != "" {
							t.Fatalf("seed %d at %s: %s is held by %s and %s", seed, b.now, service, held[service], node)
						}
						held[service] = node
						if epoch < epochs[service] || epoch == epochs[service] && holders[service] != node {
							t.Fatalf("seed %d at %s: %s has epoch %d of %s after %d of %s", seed, b.now, service, epoch, node, epochs[service], holders[service])
						}
						epochs[service], holders[service] = epoch, node
					}
				}
			}
		}
		clear(b.cut)
		for node := range b.nodes {
			delete(b.wants[node], "web")
			b.regroup(node, "db", "disk", "web")
		}
		b.pass(30 * time.Second)
		whole := 0
		for _, units := range b.status {
			whole += len(units["db"].Epochs) / 3
		}
		if whole != 1 {
			t.Errorf("seed %d: %d nodes have the group: %+v", seed, whole, b.status)
		}
	}
}
