package bench

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/vishvananda/netlink"

	"srr/internal/fencing/enforcer"
	"srr/lab"
	"srr/lab/cluster"
	"srr/lab/poll"
)

// Rest is the resource usage of an idle cluster.
type Rest struct {
	Services int    `json:"services"` // on each of three nodes
	Check    string `json:"check"`    // of each service, every 10 s: none, icmp, make
	Seconds  int    `json:"seconds"`  // of the measurement
	// Strict services hold leases from two of the nodes and a witness.
	Strict bool `json:"strict,omitempty"`
	// LAN: the nodes are peers on a plain LAN. SentPerSecond is then the most bytes that one of them sent.
	LAN           bool    `json:"lan,omitempty"`
	SentPerSecond float64 `json:"sent_per_second,omitempty"`
	// VotesSaved is how often a voter persisted its promises during the measurement.
	VotesSaved int `json:"votes_saved,omitempty"`
	// CPU usage of the busiest srrd and its children, in percent of one core.
	CPUPercent float64 `json:"cpu_percent"`
	// MemoryMB is the largest resident set of a srrd.
	MemoryMB float64 `json:"memory_mb"`
	// WitnessMB is the resident set of the witness, if the services are strict.
	WitnessMB float64 `json:"witness_mb,omitempty"`
	// The opaque LSAs, and their bytes, flooded on the client's network, where each passes once or twice. Omitted if
	// the measurement is shorter than ospfd's LSRefreshTime: it would see only some of the records.
	LSAsPerHour  float64 `json:"lsas_per_hour,omitempty"`
	BytesPerHour float64 `json:"bytes_per_hour,omitempty"`
	// SettleSeconds is the time from the start of the daemons until everything ran.
	SettleSeconds float64 `json:"settle_seconds"`
}

// RestOptions of MeasureRest.
type RestOptions struct {
	SRRD   string
	Out    string   // file of the results; beside bench.json
	Sizes  []int    // services per node
	Checks []string // none, icmp, make
	Strict bool
	LAN    bool
	Time   time.Duration // of each measurement
	// Flooding is how long flooded LSAs are counted, with floodedSize services and icmp checks; 0: not at all.
	Flooding time.Duration
	Again    bool // also repeat measurements that are in the file
}

const (
	// refreshed is how long it takes until every LSA was flooded again: those of running services, with their check
	// time, every 15 minutes, the others by ospfd (LSRefreshTime, RFC 2328, appendix B: 30 minutes).
	refreshed   = 31 * time.Minute
	floodedSize = 100
)

// The witness of strict services runs on the router that no path prefers. Each voter gets requests for all leases, so
// n1 and n2 have the same load as if n3 voted.
const (
	restWitness = "r2"
	restVoters  = "{voters: {n1: 10.0.0.1, n2: 10.0.0.2, r2: 10.0.0.252}}"
)

// settling is excluded from the measurement: the cluster is not idle while ospfd keeps the LSAs that were flushed
// during the start.
const settling = 90 * time.Second

// restKey identifies a measurement.
type restKey struct {
	services, seconds int
	check             string
	strict, lan       bool
	large             bool // 32 servers instead of three, with the tolerance of virtual machines
}

func (r *Rest) key() restKey {
	return restKey{services: r.Services, seconds: r.Seconds, check: r.Check, strict: r.Strict, lan: r.LAN}
}

func (k restKey) topology() string {
	switch {
	case k.large:
		return largeTopology
	case k.lan:
		return "lan"
	}
	return "two"
}

// plan lists the measurements to make.
func (o *RestOptions) plan() []restKey {
	var all []restKey
	for _, check := range o.Checks {
		for _, size := range o.Sizes {
			all = append(all, restKey{services: size, seconds: int(o.Time.Seconds()), check: check, strict: o.Strict, lan: o.LAN})
		}
	}
	if o.Flooding > 0 && !o.LAN {
		all = append(all, restKey{services: floodedSize, seconds: int(o.Flooding.Seconds()), check: "icmp", strict: o.Strict})
	}
	return all
}

// MeasureRest measures all sizes with all checks, and saves after each. Measurements that are in the file are repeated
// only with Again.
func MeasureRest(ctx context.Context, o RestOptions, say func(format string, args ...any)) ([]Rest, error) {
	out, err := openRest(o)
	if err != nil {
		return nil, err
	}
	for _, k := range o.plan() {
		if slices.ContainsFunc(out, func(r Rest) bool { return r.key() == k }) {
			continue
		}
		r, err := measureRest(ctx, o, k)
		if err != nil {
			return out, fmt.Errorf("measure %d services at rest: %w", k.services, err)
		}
		out = append(out, r)
		if err := save(o.Out, out); err != nil {
			return out, err
		}
	}
	for _, r := range out {
		if r.Strict {
			say("strict, votes saved %d times, ", r.VotesSaved)
		}
		say("%d services per node, check %s: %.2f %% of a core, %.0f MB, running after %.1f s", r.Services, r.Check, r.CPUPercent, r.MemoryMB, r.SettleSeconds)
		if r.WitnessMB > 0 {
			say(", the witness %.1f MB", r.WitnessMB)
		}
		if r.LAN {
			say(", on a LAN, %.1f kB/s sent", r.SentPerSecond/1000)
		}
		if r.LSAsPerHour > 0 {
			say(", %.0f LSAs and %.0f kB per hour", r.LSAsPerHour, r.BytesPerHour/1000)
		}
		say("\n")
	}
	return out, nil
}

// openRest reads the results of earlier runs that this one does not repeat.
func openRest(o RestOptions) (out []Rest, err error) {
	data, err := os.ReadFile(o.Out)
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	if err == nil {
		err = json.Unmarshal(data, &out)
	}
	if err != nil {
		return nil, fmt.Errorf("open results %s: %w", o.Out, err)
	}
	return slices.DeleteFunc(out, func(r Rest) bool { return o.Again && slices.Contains(o.plan(), r.key()) }), nil
}

func measureRest(ctx context.Context, o RestOptions, of restKey) (r Rest, err error) {
	l, err := lab.Up(ctx, lab.Options{Topology: of.topology(), Timers: "hello"}) // nothing fails, and BFD costs a CPU
	if err != nil {
		return r, err
	}
	defer func() { err = errors.Join(err, l.Close()) }()
	if err := l.WaitReady(ctx); err != nil {
		return r, err
	}
	c, err := restConfig(l, o.SRRD, of)
	if err != nil {
		return r, err
	}
	began := time.Now()
	k, err := cluster.Start(l, c)
	if err != nil {
		return r, err
	}
	// The figure is the time until all services run, without the preflights that protection waits for.
	if err := k.SettledWithFault(ctx); err != nil {
		return r, err
	}
	r = Rest{Services: of.services, Check: of.check, Seconds: of.seconds, Strict: of.strict, LAN: of.lan, SettleSeconds: time.Since(began).Seconds()}
	if err := poll.Sleep(ctx, settling); err != nil {
		return r, err
	}
	err = r.measure(ctx, l, k, time.Duration(of.seconds)*time.Second)
	return r, err
}

// measure samples the daemons and the network traffic.
func (r *Rest) measure(ctx context.Context, l *lab.Lab, k *cluster.Cluster, d time.Duration) error {
	count, err := countFlooded(l.NodeNamespace("cl"))
	if err != nil {
		return err
	}
	before := map[string]float64{}
	for _, host := range k.Live() {
		before[host], err = cpuSeconds(l, host)
		if err != nil {
			return err
		}
	}
	sentBefore, began := sent(l, k.Live()), time.Now()
	if err := poll.Sleep(ctx, d); err != nil {
		return err
	}
	took := time.Since(began).Seconds()
	if r.LAN {
		for host, bytes := range sent(l, k.Live()) {
			r.SentPerSecond = max(r.SentPerSecond, float64(bytes-sentBefore[host])/took)
		}
	}
	for _, host := range k.Live() {
		after, err := cpuSeconds(l, host)
		if err != nil {
			return err
		}
		memory, err := residentMB(l, host)
		if err != nil {
			return err
		}
		saved, err := savedSince(l.Path(host, "state", "votes"), began)
		if err != nil {
			return err
		}
		r.VotesSaved += saved
		r.CPUPercent = max(r.CPUPercent, 100*(after-before[host])/took)
		r.MemoryMB = max(r.MemoryMB, memory)
	}
	if r.Strict {
		if err := r.measureWitness(l, began); err != nil {
			return err
		}
	}
	lsas, bytes, err := count()
	if d >= refreshed {
		r.LSAsPerHour, r.BytesPerHour = float64(lsas)*3600/took, float64(bytes)*3600/took
	}
	return err
}

// sent returns how many bytes each host has sent on its first link, with all headers.
func sent(l *lab.Lab, hosts []string) map[string]uint64 {
	all := map[string]uint64{}
	for _, host := range hosts {
		_ = lab.InNamespace(l.NodeNamespace(host), func() error { // a daemon that has exited is detected next
			dev, err := netlink.LinkByName("eth0")
			if err == nil {
				all[host] = dev.Attrs().Statistics.TxBytes
			}
			return err
		})
	}
	return all
}

// measureWitness records the memory of the witness, and its writes since a given time.
func (r *Rest) measureWitness(l *lab.Lab, since time.Time) error {
	saved, err := savedSince(l.Path(restWitness, "state", "votes"), since)
	if err != nil {
		return err
	}
	r.VotesSaved += saved
	r.WitnessMB, err = residentMB(l, restWitness)
	return err
}

// savedSince counts the files in a directory that were written after a given time; none without strict services.
func savedSince(dir string, moment time.Time) (n int, err error) {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, os.ErrNotExist) {
		return 0, nil
	}
	for _, e := range entries {
		if info, err := e.Info(); err == nil && info.ModTime().After(moment) {
			n++
		}
	}
	return n, err
}

func hostNames(l *lab.Lab) (names []string) {
	for _, n := range l.Topology().Hosts() {
		names = append(names, n.Name)
	}
	return names
}

// restConfig gives an equal share of the services to each node, by preference; the other nodes are standbys.
func restConfig(l *lab.Lab, srrd string, of restKey) (cluster.Config, error) {
	c := cluster.Config{Binary: srrd, Restart: restart}
	if of.large {
		c.Tolerance = initTolerance
	}
	hosts := hostNames(l)
	makefile := filepath.Join(filepath.Dir(l.EchoProgram()), "Makefile")
	err := os.WriteFile(makefile, []byte("activate deactivate start stop reload restart join leave failed status check:\n\t@true\n"), 0o644)
	if err != nil {
		return c, fmt.Errorf("configure services: %w", err)
	}
	if of.strict {
		c.PKI, err = cluster.Certify(l, append(hosts, restWitness)...)
		if err != nil {
			return c, err
		}
		c.Quorum, c.Witness = restVoters, restWitness
	}
	if of.lan {
		c.PKI, err = cluster.Certify(l, hosts...)
		if err != nil {
			return c, err
		}
	}
	for i := range of.services {
		address := lab.ServiceAddr(i).String()
		if of.lan {
			address += "@eth0"
		}
		on := cluster.Equal(hosts...)
		on[hosts[i%len(hosts)]] = 200
		s := cluster.Service{Name: "vip" + strconv.Itoa(i), On: on, Settings: []string{
			fmt.Sprintf("addresses: [%s]", address),
		}}
		if of.strict {
			s.Settings = append(s.Settings, "exclusion: strict")
		}
		switch of.check {
		case "icmp":
			s.Settings = append(s.Settings, `check: {icmp: "{address}", interval: 10s}`)
		case "make":
			s.Settings = append(s.Settings, "make: "+makefile, "check: {primitive: true, interval: 10s}")
		}
		c.Services = append(c.Services, s)
	}
	return c, nil
}

// clockTicks per second, of /proc: sysconf(_SC_CLK_TCK) of every Linux that
// Go runs on.
const clockTicks = 100

// cpuSeconds is the CPU time of srrd on a host, including its reaped children and its enforcer.
func cpuSeconds(l *lab.Lab, host string) (float64, error) {
	p, ok := l.DaemonProcess(host)
	if !ok {
		return 0, fmt.Errorf("look at srrd on %s: it does not run", host)
	}
	own, err := cpuOf(p.PID)
	guard, missing := l.FindProcess(host, "/proc/self/exe "+enforcer.Command)
	if err != nil || missing != nil { // nothing is strict
		return own, err
	}
	more, err := cpuOf(guard.PID)
	return own + more, err
}

func cpuOf(pid int) (float64, error) {
	data, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return 0, err
	}
	fields := strings.Fields(string(data[strings.LastIndexByte(string(data), ')')+1:]))
	var ticks float64
	for _, i := range []int{11, 12, 13, 14} { // utime stime cutime cstime, proc_pid_stat(5)
		n, err := strconv.ParseFloat(fields[i], 64)
		if err != nil {
			return 0, fmt.Errorf("read the processor time of process %d: %w", pid, err)
		}
		ticks += n
	}
	return ticks / clockTicks, nil
}

// residentMB of srrd on a host.
func residentMB(l *lab.Lab, host string) (float64, error) {
	p, _ := l.DaemonProcess(host)
	data, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", p.PID))
	if err != nil {
		return 0, fmt.Errorf("look at srrd on %s: %w", host, err)
	}
	for line := range strings.Lines(string(data)) {
		if f := strings.Fields(line); len(f) == 3 && f[0] == "VmRSS:" {
			kb, err := strconv.ParseFloat(f[1], 64)
			return kb / 1024, err
		}
	}
	return 0, fmt.Errorf("look at srrd on %s: no VmRSS", host)
}
