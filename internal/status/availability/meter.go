package availability

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"slices"
	"sync"
	"time"

	"srr/internal/api"
	"srr/internal/base/clock"
)

const (
	// sampleEvery is the minimum interval between two samples.
	sampleEvery = 50 * time.Millisecond
	// writeEvery bounds the data that a crash loses.
	writeEvery = 5 * time.Minute
)

// spans are the reporting periods in days, including today.
var spans = [2]int{30, 365}

// Meter samples one node's snapshots in the background, without blocking the node. It is safe for concurrent use.
type Meter struct {
	disk     *disk
	log      *slog.Logger
	snapshot func() api.Snapshot
	changed  chan struct{}
	failed   bool // the last write failed; used only by Run
	loaded   bool // the periods of previous processes have been read; used only by Run

	mu    sync.Mutex
	today *tally
	past  [len(spans)]map[string]*Sum // without today
	seen  chronicle
	// backdated has the beginning of each service's outage that is counted in full.
	backdated map[string]time.Time
}

// Open returns a meter that keeps its sums in dir. The caller must call Run. snapshot returns the current state and
// must not block. A day that cannot be read is logged and skipped.
func Open(dir string, snapshot func() api.Snapshot, log *slog.Logger) (*Meter, error) {
	d, err := openDisk(dir)
	if err != nil {
		return nil, err
	}
	seen := chronicle{periods: map[string][]api.Period{}}
	return &Meter{disk: d, log: log, snapshot: snapshot, changed: make(chan struct{}, 1), seen: seen}, nil
}

// InMemory returns a meter without files, whose sums never expire. The caller calls Observe instead of Run.
func InMemory() *Meter {
	return &Meter{today: newTally(""), seen: chronicle{periods: map[string][]api.Period{}}}
}

// Observe accounts for the time since the last snapshot. now must be monotonic.
func (m *Meter) Observe(now time.Duration, s *api.Snapshot) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.today.sample(now, s)
	m.seen.sample(s, m.today.now)
	m.backdate(s)
}

// Changed says that there is a new snapshot. It never blocks.
func (m *Meter) Changed() {
	select {
	case m.changed <- struct{}{}:
	default:
	}
}

// Run samples until ctx ends, and then writes the sums.
func (m *Meter) Run(ctx context.Context) {
	defer m.disk.root.Close()
	begin := time.Now()
	m.begin(dayOf(begin))
	m.warn(m.loadPeriods())
	m.countAbsence(begin)
	m.sample(0)
	write := time.NewTicker(writeEvery)
	defer write.Stop()
	for rested := begin; ctx.Err() == nil; {
		select {
		case <-m.changed:
			clock.Pause(ctx, time.Until(rested))
			rested = time.Now().Add(sampleEvery)
			m.sample(time.Since(begin))
		case <-write.C:
			m.write()
		case <-ctx.Done():
		}
	}
	m.sample(time.Since(begin))
	m.write()
}

// sample accounts for the time since the last sample, and begins a new day when the date changes.
func (m *Meter) sample(now time.Duration) {
	s := m.snapshot()
	m.Observe(now, &s)
	if dayOf(s.At) != m.today.day {
		m.write()
		m.begin(dayOf(s.At))
	}
}

// begin loads the sums of a day, which a previous process may have begun, and of the days before it.
func (m *Meter) begin(day string) {
	sums, err := m.disk.read(day)
	m.warn(err)
	days, err := m.disk.days()
	m.warn(err)
	m.warn(m.disk.prune(days))
	past := [len(spans)]map[string]*Sum{{}, {}}
	for _, d := range days {
		if d >= day {
			continue
		}
		of, err := m.disk.read(d)
		m.warn(err)
		for i, n := range spans {
			if d >= daysBefore(day, n-1) {
				addAll(past[i], of)
			}
		}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	next := newTally(day)
	if m.today != nil {
		next = m.today.next(day)
	}
	addAll(next.sums, sums)
	m.today, m.past = next, past
}

// loadPeriods continues the periods of previous processes, once. A damaged file is given up, but after an I/O error the
// next call tries again.
func (m *Meter) loadPeriods() error {
	if m.loaded {
		return nil
	}
	periods, err := m.disk.readPeriods()
	if errors.As(err, new(*fs.PathError)) {
		return err
	}
	m.warn(err)
	m.mu.Lock()
	defer m.mu.Unlock()
	for name, newer := range m.seen.periods {
		periods[name] = append(periods[name], newer...)
	}
	m.seen.periods = periods
	m.loaded = true
	return nil
}

// savePeriods does not replace a file that could not be read.
func (m *Meter) savePeriods() error {
	err := m.loadPeriods()
	m.mu.Lock()
	periods := m.seen.prune()
	m.mu.Unlock()
	if err != nil {
		return err
	}
	return m.disk.writePeriods(periods)
}

func daysBefore(day string, n int) string {
	t, err := time.Parse(layout, day)
	if err != nil {
		panic("a day is no day: " + day) // dayOf made it
	}
	return dayOf(t.AddDate(0, 0, -n))
}

func addAll(to, from map[string]*Sum) {
	for name, s := range from {
		if to[name] == nil {
			to[name] = new(Sum)
		}
		to[name].add(*s)
	}
}

// write saves today's sums and the periods. Only the first of consecutive failures is logged.
func (m *Meter) write() {
	m.mu.Lock()
	day, sums := m.today.day, map[string]*Sum{}
	addAll(sums, m.today.sums)
	m.mu.Unlock()
	err := cmp.Or(m.disk.write(day, sums), m.savePeriods())
	if err != nil && !m.failed {
		m.warn(err)
	}
	m.failed = err != nil
}

func (m *Meter) warn(err error) {
	if err != nil {
		m.log.Warn("the availability of services", "err", err)
	}
}

// Served returns the availability of each service, sorted by name.
func (m *Meter) Served() []api.Served {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.today == nil { // Run has not begun
		return nil
	}
	var out []api.Served
	all := map[string]*Sum{}
	addAll(all, m.past[1])
	addAll(all, m.today.sums)
	for name, year := range all {
		month := Sum{}
		for _, sums := range []map[string]*Sum{m.past[0], m.today.sums} {
			if s := sums[name]; s != nil {
				month.add(*s)
			}
		}
		out = append(out, api.Served{Service: name, Month: month.share(spans[0]), Year: year.share(spans[1])})
	}
	slices.SortFunc(out, func(a, b api.Served) int { return cmp.Compare(a.Service, b.Service) })
	return out
}

// Periods returns the periods of a service, oldest first.
func (m *Meter) Periods(service string) []api.Period {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.seen.periods[service])
}
