package journey

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"srr/lab/manual"
)

// The sections of docs/from-pacemaker.md that the journey refers to.
const (
	checkSection   = "Check before the stop"
	stopSection    = "Stop Pacemaker"
	startSection   = "Start the services"
	restartSection = "Start Pacemaker again"
)

// migration is the journey of docs/from-pacemaker.md.
type migration struct {
	*postgres
	// stopBegan is when the last planned stop was ordered.
	stopBegan time.Time
}

// FromPacemaker builds a Pacemaker cluster with DRBD and PostgreSQL, and follows the guide while a client writes: to
// SRR, back to Pacemaker, to SRR again, and through a power cut. The result is that of [Postgres].
func FromPacemaker(ctx context.Context, o Options) error {
	m := &migration{postgres: new(postgres)}
	sections, err := m.read(o.Page)
	if err != nil {
		return err
	}
	m.site, err = newSite(ctx, o, topology("from-pacemaker", servers, nil))
	if err != nil {
		return err
	}
	m.tolerance = restartTolerance
	m.witnessDisk = true
	// At the full rate, the commits over DRBD take most of an emulated CPU.
	m.writer.rest = 250 * time.Millisecond
	return m.conclude(ctx, func(ctx context.Context) error {
		if err := m.phase(ctx, "Build the Pacemaker cluster", m.buildPacemaker, m.observe, m.write); err != nil {
			return err
		}
		return m.follow(ctx, sections, m.hooks())
	})
}

// read returns the sections of the guide, with a second attempt after the way back.
func (m *migration) read(page string) ([]manual.Section, error) {
	sections, err := manual.Read(page)
	if err == nil {
		err = errors.Join(unmatched(sections, m.hooks()), setTolerance(sections, restartTolerance))
	}
	if err != nil {
		return nil, err
	}
	index := func(title string) int {
		return slices.IndexFunc(sections, func(s manual.Section) bool { return s.Title == title })
	}
	attempt := secondAttempt(sections[index(checkSection) : index(startSection)+1])
	back := index(restartSection) + 1
	return slices.Concat(sections[:back], attempt, sections[back:]), nil
}

// secondAttempt copies sections, with the additions that the guide prescribes after the way back.
func secondAttempt(first []manual.Section) []manual.Section {
	second := slices.Clone(first)
	for i := range second {
		steps := slices.Clone(second[i].Steps)
		for j := range steps {
			steps[j].Text = strings.Replace(steps[j].Text, "mirror adopt pgdisk\n", "mirror adopt pgdisk --overwrite --yes\nsrrctl run pg\n", 1)
		}
		second[i].Steps = steps
	}
	return second
}

func (m *migration) hooks() map[string]hook {
	return map[string]hook{
		checkSection:             {before: m.servedBy("db1")},
		stopSection:              {before: m.beginStop},
		startSection:             {after: m.endStop},
		"The way back":           {before: m.beginStop},
		restartSection:           {after: m.endStop},
		"Add the second replica": {after: m.protected},
		"Test a power failure":   {before: m.cutPower, after: m.servedBy("db2")},
	}
}

func (m *migration) beginStop(context.Context) error {
	m.stopBegan = time.Now()
	return nil
}

// endStop waits until the client commits again, and prints its longest wait since beginStop.
func (m *migration) endStop(ctx context.Context) error {
	if err := m.servedBy("db1")(ctx); err != nil {
		return err
	}
	var longest time.Duration
	for _, outage := range m.responses.Outages("postgres", time.Now()) {
		if outage.To.After(m.stopBegan) {
			longest = max(longest, outage.To.Sub(outage.From))
		}
	}
	fmt.Fprintf(m.Out, "        the service was down for %.0f s\n", longest.Seconds())
	return nil
}

// protected begins the status check, and waits until db2 could take over.
func (m *migration) protected(ctx context.Context) error {
	return inOrder(ctx, m.monitorStatus("postgres"), m.paired(servers), m.green)
}
