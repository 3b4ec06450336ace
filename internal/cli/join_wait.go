//go:build linux

package cli

import (
	"context"
	"errors"
	"fmt"
	"time"

	"srr/internal/api"
	"srr/internal/api/client"
	"srr/internal/base/clock"
)

// joinWait is the limit of join --wait.
const joinWait = 2 * time.Minute

// awaitJoined waits until the daemon of a new member takes part in the cluster.
func (a *app) awaitJoined(ctx context.Context, isWitness bool) error {
	view := progressView{app: a}
	for began := time.Now(); ; {
		state, err := a.joinedState(ctx, isWitness)
		if err == nil {
			view.clear()
			a.print.line(text(state))
			return nil
		}
		view.show([]progress{{what: "waiting:", waits: err.Error()}})
		if time.Since(began) > joinWait || !clock.Pause(ctx, pendingEvery) {
			a.printError("this host has joined and needs no new token, but %v", err)
			a.printAdvice("on a server: srrctl status")
			return errDegraded
		}
	}
}

// joinedState describes the local member, or returns what it lacks.
func (a *app) joinedState(ctx context.Context, isWitness bool) (string, error) {
	c := client.On(a.network(), a.socketPath())
	defer c.Close()
	if isWitness {
		q, err := c.Quorum(ctx)
		if err != nil {
			return "", err
		}
		return witnessState(&q)
	}
	s, err := c.Snapshot(ctx)
	if err != nil {
		return "", err
	}
	return serverState(&s)
}

func witnessState(q *api.Quorum) (string, error) {
	if q.Set == 0 || idleWitness(q) {
		return "", errors.New("the witness does not vote yet")
	}
	state := fmt.Sprintf("%d of %d voters answer", q.Healthy(), len(q.Voters))
	if q.Healthy() < len(q.Voters) {
		return "", errors.New("only " + state)
	}
	return state, nil
}

func serverState(s *api.Snapshot) (string, error) {
	if s.Shared.Member(s.Node) == nil {
		return "", errors.New("the configuration has not arrived yet")
	}
	servers := 0
	for _, m := range s.Shared.Members {
		switch n := s.NodeNamed(m.Name); {
		case m.Witness, m.State == api.MemberVacant && !m.Self:
			continue
		case m.State != api.MemberCurrent:
			return "", fmt.Errorf("%s is %s", m.Name, m.State)
		case n == nil || n.State != api.NodeUp:
			return "", fmt.Errorf("%s is not heard yet", m.Name)
		}
		servers++
	}
	return fmt.Sprintf("%d servers are up, and have the same configuration", servers), nil
}
