package process

import (
	"context"
	"fmt"

	"srr/internal/agent"
)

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
