package console

import (
	"log/slog"
	"net"
	"os"
	"slices"
	"syscall"
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/api/apiserver"
	"srr/internal/api/apitest"
	"srr/internal/console/backend"
	"srr/internal/console/watchertest"
	"srr/internal/identity/login"
)

func TestMain(m *testing.M) {
	watchertest.Main()
	os.Exit(m.Run())
}

// BenchmarkWatchers is a node's cost of 200 browsers that watch the overview of 32 nodes and 500 services. At rest, one
// operation distributes the snapshot that a node publishes every 2 s, with new check times for its own 16 services,
// which are checked every 10 s. In a failover everything changes. The browsers' own cost is excluded.
func BenchmarkWatchers(b *testing.B) {
	ca := newAuthority(b)
	fake := apitest.NewFake()
	snap := crowd(32, 500)
	fake.SetSnapshot(snap)
	log := slog.New(slog.DiscardHandler)
	s := before(b, backend.Options{API: apiserver.New(fake, fake, log), Snapshot: fake.Snapshot, Identity: ca, Sessions: new(login.SessionStore), Log: log}, ca)
	// The limit per address is lower.
	o := watchertest.Order{URL: serve(b, s), View: "/", Count: 200, From: []net.IP{net.IPv4(127, 0, 0, 1), net.IPv4(127, 0, 0, 2)}}
	if err := o.As(ca.cert, ca.issue(b, "anna", "viewer")); err != nil {
		b.Fatal(err)
	}
	all := watchertest.Start(b, o, "nice", "-n", "19")
	all.Wait() // the first message is the whole page
	for _, c := range []struct {
		name    string
		changed int // services
	}{{"rest", 4}, {"failover", 500}} {
		b.Run(c.name, func(b *testing.B) {
			began := processorTime()
			for range b.N {
				fake.SetSnapshot(checkedAgain(&snap, c.changed))
				s.Changed()
				all.Wait()
			}
			b.ReportMetric(float64((processorTime()-began).Microseconds())/1000/float64(b.N), "cpu-ms/op")
		})
	}
}

// checkedAgain is the snapshot with later checks of so many services. Pages may still
// be made of the one before.
func checkedAgain(s *api.Snapshot, changed int) api.Snapshot {
	s.Services = slices.Clone(s.Services)
	for i := range changed {
		svc := &s.Services[i]
		svc.Instances = slices.Clone(svc.Instances)
		svc.Instances[0].Check = &api.LastCheck{At: svc.Instances[0].Check.At.Add(time.Second), Text: "200 OK"}
	}
	return *s
}

func processorTime() time.Duration {
	var u syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &u) // it cannot fail
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}
