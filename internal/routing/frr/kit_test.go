package frr

import (
	"bufio"
	"log/slog"
	"maps"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"srr/internal/alarm"
	"srr/internal/base/routerid"
	"srr/internal/frr/vty"
	"srr/internal/routing"
	"srr/internal/routing/address"
)

// vtyServer plays ospfd: it answers from the captures of doctor, and keeps what is configured.
type vtyServer struct {
	listener net.Listener
	mu       sync.Mutex
	running  string
	external string // the output for the database of AS-external LSAs
	routes   string // zebra's routes
	client   string // zebra's output about ospfd
	unwell   bool   // it shows its configuration, but not its state
	context  bool
}

func (s *vtyServer) set(running string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.running = running
}

// again recreates the socket, as a restarted ospfd does.
func (s *vtyServer) again(t *testing.T) {
	now := time.Now().Add(time.Minute)
	if err := os.Chtimes(s.listener.Addr().String(), now, now); err != nil {
		t.Fatal(err)
	}
}

func (s *vtyServer) setUnwell(is bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.unwell = is
}

func (s *vtyServer) get() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.running
}

func (s *vtyServer) has(line string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return strings.Contains(s.running, line)
}

func (s *vtyServer) run(command string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	inner := " "
	switch {
	case command == "show running-config":
		return s.running
	case strings.HasPrefix(command, "show ip ospf database external "):
		return s.external
	case strings.HasPrefix(command, "show ip route "):
		return s.routes
	case command == "show zebra client":
		return s.client
	case s.unwell && strings.HasPrefix(command, "show "):
		return "nothing"
	case strings.HasPrefix(command, "show "):
		b, err := os.ReadFile("../../doctor/frrcheck/testdata/tuned/ospfd-" + strings.ReplaceAll(command, " ", "-") + ".txt")
		if err != nil {
			return err.Error()
		}
		return string(b)
	case command == "enable", command == "configure terminal", command == "end":
		return ""
	case strings.HasPrefix(command, "route-map "): // the entered lines replace the existing ones
		entry := regexp.MustCompile(`(?m)^` + regexp.QuoteMeta(command) + `\n( .*\n)*`)
		s.running = entry.ReplaceAllString(s.running, "")
		s.context, inner = true, ""
	case command == "router ospf":
		s.context, inner = true, ""
	case command == "exit":
		s.context = false
		return ""
	case !s.context:
		inner = ""
	}
	s.running += inner + command + "\n"
	return ""
}

func (s *vtyServer) serve(c net.Conn) {
	defer c.Close()
	r := bufio.NewReader(c)
	for {
		command, err := r.ReadString(0)
		if err != nil {
			return
		}
		if _, err := c.Write([]byte(s.run(strings.TrimSuffix(command, "\x00")) + "\x00\x00\x00\x00")); err != nil {
			return
		}
	}
}

// newServer listens in dir.
func newServer(t *testing.T, dir string) *vtyServer {
	t.Helper()
	l, err := net.Listen("unix", filepath.Join(dir, "ospfd.vty"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	s := &vtyServer{listener: l, running: "router ospf\n"}
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			go s.serve(c)
		}
	}()
	return s
}

// kernel is a fake that applies every operation.
type kernel struct {
	clock     func() time.Duration
	routes    map[netip.Addr]bool
	announced map[netip.Addr]time.Duration // until when
	done      []address.Action
}

func newKernel(clock func() time.Duration) *kernel {
	return &kernel{clock: clock, routes: map[netip.Addr]bool{}, announced: map[netip.Addr]time.Duration{}}
}

func (k *kernel) Dump() (address.Snapshot, error) {
	s := address.Snapshot{Routes: maps.Clone(k.routes), Addresses: map[netip.Addr]address.Assigned{}}
	for a := range k.announced {
		s.Addresses[a] = address.Assigned{Ours: true}
	}
	return s, nil
}

func (k *kernel) Apply(ops []address.Op) []error {
	for _, op := range ops {
		k.done = append(k.done, op.Action)
		switch op.Action {
		case address.Own:
			k.routes[op.Addr] = true
		case address.Disown:
			delete(k.routes, op.Addr)
		case address.Announce:
			k.announced[op.Addr] = k.clock() + 5*time.Second
		case address.Withdraw:
			delete(k.announced, op.Addr)
		}
	}
	return make([]error, len(ops))
}

func (k *kernel) Changed() bool {
	before := len(k.announced)
	maps.DeleteFunc(k.announced, func(_ netip.Addr, end time.Duration) bool { return k.clock() >= end })
	return len(k.announced) != before
}

func (k *kernel) Close() error { return nil }

// recorder holds the alarms that were raised and not cleared.
type recorder struct {
	alarms map[routerid.ID]map[alarm.Code]string
	taken  []int
}

func (h *recorder) Alarm(code alarm.Code, about routerid.ID, text string) {
	if h.alarms[about] == nil {
		h.alarms[about] = map[alarm.Code]string{}
	}
	h.alarms[about][code] = text
	if text == "" {
		delete(h.alarms[about], code)
	}
}

func (h *recorder) ConfigRestored(lines int) { h.taken = append(h.taken, lines) }

func (h *recorder) texts() (all []string) {
	for _, about := range h.alarms {
		all = slices.AppendSeq(all, maps.Values(about))
	}
	return all
}

// tested is an announcer whose jobs the test does itself.
type tested struct {
	*Announcer
	t      *testing.T
	server *vtyServer
	heard  *recorder
	kernel *kernel
}

// newTested has the router ID 0.0.0.1, and may announce the addresses.
func newTested(t *testing.T, addrs ...string) *tested {
	t.Helper()
	dir, clock := t.TempDir(), func() time.Duration { return time.Hour }
	x := &tested{t: t, server: newServer(t, dir), heard: &recorder{alarms: map[routerid.ID]map[alarm.Code]string{}}, kernel: newKernel(clock)}
	if err := os.Link(filepath.Join(dir, "ospfd.vty"), filepath.Join(dir, "zebra.vty")); err != nil { // the server plays both
		t.Fatal(err)
	}
	x.Announcer = New(Options{
		RouterID: 1, VTY: vty.New(vty.Options{RunDir: dir}), Addresses: address.New(x.kernel, address.Options{Now: clock}),
		LSDB: NewLSDB(1), Log: slog.New(slog.NewTextHandler(t.Output(), nil)), Operator: x.heard,
	}, Config{})
	x.set(prepared(addrs...)...)
	return x
}

func prepared(addrs ...string) (want []routing.Want) {
	for _, a := range addrs {
		want = append(want, routing.Want{Addr: netip.MustParseAddr(a), Prepare: true})
	}
	return want
}

// work runs the queued jobs, and waits if there are none. The wakeup signal may be stale.
func (x *tested) work() {
	for due := false; !due; {
		<-x.jobs.some
		x.jobs.mu.Lock()
		due = len(x.jobs.list) > 0
		x.jobs.mu.Unlock()
	}
	x.jobs.do()
}

// set calls Set and runs the resulting jobs.
func (x *tested) set(want ...routing.Want) map[netip.Addr]routing.State {
	states := x.Set(want)
	x.work()
	return states
}

// begin completes the first sync with ospfd.
func (x *tested) begin() {
	x.t.Helper()
	x.OSPFdStarted()
	x.work()
	x.work()
	if x.sync.busy {
		x.t.Fatal("ospfd is still being asked")
	}
}
