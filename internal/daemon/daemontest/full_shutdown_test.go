package daemontest

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"srr/internal/notify"
	"srr/internal/platform/platformtest"
)

// shutDownStandbyFirst shuts down both servers, so that the standby misses how the holder does that.
func (s *site) shutDownStandbyFirst(withStop bool) (holder, standby *member) {
	holder = s.servers[0]
	standby = s.servers[1]
	s.shutDownInOrder(standby)
	time.Sleep(s.SettleTime())
	if withStop {
		s.expectOutput(holder, "shutdown --stop --yes", 0)
		_ = holder.Wait() // it returns the shutdown as an error
	} else {
		s.shutDownInOrder(holder)
	}
	time.Sleep(10 * time.Minute)
	return holder, standby
}

// noticesAfterStart starts a server, and returns what it sends about the service web within that time.
func (s *site) noticesAfterStart(m *member, wait time.Duration) (events []notify.Event) {
	m.pager = &pager{}
	s.must(m.Start())
	time.Sleep(wait)
	for _, p := range m.pager.take() {
		s.T.Log(p)
		if p.isAbout("web") {
			events = append(events, p.Event)
		}
	}
	return events
}

func TestStartAfterShutdownWithStopSendsNoFailure(t *testing.T) {
	for name, features := range map[string]Features{
		"local files": {Preferred: true},
		"witness":     {Preferred: true, Shared: true, Voters: WitnessHost},
		"routed":      {Preferred: true, Routed: true, Voters: WitnessHost},
	} {
		for _, isOtherOff := range []bool{false, true} {
			for _, isStandbyFirst := range []bool{false, true} {
				runCase(t, fmt.Sprint(name, " other off ", isOtherOff, " standby first ", isStandbyFirst), func(t *testing.T) {
					s := newSite(t, features)
					s.setUp()
					first, other := s.shutDownStandbyFirst(true)
					if isStandbyFirst {
						first, other = other, first
					}
					if isOtherOff {
						other.Host.PowerOff()
					}
					if sent := s.noticesAfterStart(first, 80*time.Second); slices.Contains(sent, notify.Failure) {
						t.Errorf("want no failure, got %v", sent)
					}
				})
			}
		}
	}
}

func TestStartAfterAHandoverAndShutdownSendsNoFailure(t *testing.T) {
	Run(t, func(t *testing.T) {
		s := newSite(t, Features{Preferred: true, Shared: true})
		s.setUp()
		first := s.servers[0]
		last := s.servers[1]
		s.services[0].setBehavior(last.Host, platformtest.Behavior{StartTime: 5 * time.Second}) // the first exits before that
		s.shutDownInOrder(first)
		time.Sleep(s.SettleTime())
		s.expectOutput(last, "shutdown --stop --yes", 0)
		time.Sleep(10 * time.Minute)
		last.Host.PowerOff()
		if sent := s.noticesAfterStart(first, time.Minute); slices.Contains(sent, notify.Failure) {
			t.Errorf("want no failure, got %v", sent)
		}
	})
}

func TestSecondRebootAfterShutdownWithStopSendsNoFailure(t *testing.T) {
	Run(t, func(t *testing.T) {
		s := newSite(t, Features{Preferred: true, Shared: true})
		s.setUp()
		holder, standby := s.shutDownStandbyFirst(true)
		holder.Host.PowerOff()
		s.noticesAfterStart(standby, 2*time.Second)
		s.shutDownInOrder(standby)
		if sent := s.noticesAfterStart(standby, time.Minute); slices.Contains(sent, notify.Failure) {
			t.Errorf("want no failure, got %v", sent)
		}
	})
}

func TestStandbyReportsAHolderThatWasLostInItsAbsence(t *testing.T) {
	for name, behavior := range map[string]platformtest.Behavior{
		"start fails":   {Broken: true},
		"start is slow": {StartTime: 25 * time.Second},
	} {
		runCase(t, name, func(t *testing.T) {
			s := newSite(t, Features{Preferred: true, Shared: true})
			s.setUp()
			standby := s.servers[1]
			s.shutDownInOrder(standby)
			s.servers[0].Host.PowerOff()
			time.Sleep(10 * time.Minute)
			s.services[0].setBehavior(standby.Host, behavior)
			if sent := s.noticesAfterStart(standby, 20*time.Second); !slices.Contains(sent, notify.Failure) {
				t.Errorf("want a failure, got %v", sent)
			}
		})
	}
}

func TestStandbyReportsTheEndOfAnOutageThatItMissed(t *testing.T) {
	Run(t, func(t *testing.T) {
		s := newSite(t, Features{Preferred: true, Shared: true})
		s.setUp()
		holder, standby := s.shutDownStandbyFirst(false)
		holder.Host.PowerOff()
		if sent := s.noticesAfterStart(standby, time.Minute); !slices.Contains(sent, notify.Return) {
			t.Errorf("want a return for the holder's failure, got %v", sent)
		}
		if outages := s.outagesOf(standby, "web"); len(outages) != 1 {
			t.Errorf("want one outage in the timeline, got %v", outages)
		}
	})
}
