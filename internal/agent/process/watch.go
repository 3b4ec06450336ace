package process

import (
	"context"
	"fmt"

	"srr/internal/agent"
)

// reportStop tells when a `restart` that is about to run has ended the former processes, since a program does not report
// its progress. The oldest process stands for them all. The result ends the observation.
func (s *Service) reportStop(ctx context.Context, req agent.Request) (cancel func()) {
	ctx, cancel = context.WithCancel(ctx)
	oldest := s.oldest()
	go func() {
		if oldest == nil || oldest.Wait(ctx) == nil {
			req.ReportStopped()
		}
	}()
	return cancel
}

// oldest returns the main process if it is known, and otherwise the oldest one; nil if there is none.
func (s *Service) oldest() (oldest *Main) {
	if main, _ := s.notedMain(); main != nil || s.Group() == nil {
		return main
	}
	for _, pid := range s.Group().Processes() {
		start, _ := StartTime(pid) // 0: it has ended
		if start != 0 && (oldest == nil || start < oldest.start) {
			oldest = &Main{PID: pid, start: start}
		}
	}
	return oldest
}

// Watch blocks until the processes of a started service, or the main one that the PID file names, have exited, and
// returns the cause. A service without processes (a mount) is never found dead. It returns the zero value
// when ctx ends.
func (s *Service) Watch(ctx context.Context) agent.Exit {
	g := s.Group()
	if g == nil || !s.expected() {
		<-ctx.Done()
		return agent.Exit{}
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	how := make(chan string, 2)
	go func() {
		for g.WaitEmpty(ctx) == nil {
			s.awaitPidFile(ctx)
			s.reclaim()
			if g.Empty() {
				how <- "no process of it is left"
				return
			}
		}
	}()
	if s.pidFile != "" {
		go func() {
			if pid := s.mainEnds(ctx); pid != 0 {
				how <- fmt.Sprintf("main process %d ended", pid)
			}
		}()
	}
	select {
	case text := <-how:
		return agent.Exit{Text: text}
	case <-ctx.Done():
		return agent.Exit{}
	}
}
