// Package simulation answers what-if and survives in a process of its own: srrd takes a
// picture of the cluster and hands it over, and what plays there takes neither memory nor time
// from what decides.
package simulation

import (
	"bufio"
	"context"
	"encoding/gob"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"

	"srr/internal/api"
	"srr/internal/base/subprocess"
	"srr/internal/service"
	"srr/sim/whatif"
)

// Command is the name of the helper's command; Serve is what it does.
const Command = "simulation-helper"

// Request is what is asked about a picture: a line, other services on the node that asks, or
// with neither what each single failure would do.
type Request struct {
	Picture  *whatif.Snapshot
	Line     string
	Services []service.Spec
	Changed  bool          // Services count
	Within   time.Duration // the answer is of no use later
}

// answer is what comes back: one of these.
type answer struct {
	WhatIf   *api.WhatIf   `json:"what_if,omitempty"`
	Survives *api.Survives `json:"survives,omitempty"`
	Refusal  *api.Refusal  `json:"refusal,omitempty"`
	Late     bool          `json:"late,omitempty"` // there was not enough time
	Error    string        `json:"error,omitempty"`
}

// Bounds of the helper: of what it may need, and of what is believed of its answer.
const (
	memory    = 1 << 30 // 64 nodes with 1,000 services need a tenth
	maxAnswer = 16 << 20
)

// WhatIf says what would happen.
func WhatIf(ctx context.Context, q Request) (api.WhatIf, error) {
	a, err := ask(ctx, &q)
	if err != nil || a.WhatIf == nil {
		return api.WhatIf{}, simulationError(a, err)
	}
	return *a.WhatIf, nil
}

// Survives says what each single failure would do.
func Survives(ctx context.Context, p *whatif.Snapshot) (api.Survives, error) {
	a, err := ask(ctx, &Request{Picture: p})
	if err != nil || a.Survives == nil {
		return api.Survives{}, simulationError(a, err)
	}
	return *a.Survives, nil
}

// toAnswer is what is left of the time for the way back.
const toAnswer = time.Second

func ask(ctx context.Context, q *Request) (a answer, err error) {
	if end, ok := ctx.Deadline(); ok {
		q.Within = time.Until(end) - toAnswer
	}
	cmd := subprocess.Command(ctx, Command)
	in, err := cmd.StdinPipe()
	if err != nil {
		return a, err
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		return a, err
	}
	err = subprocess.Run(cmd, func() error {
		w := bufio.NewWriter(in)
		sent := errors.Join(gob.NewEncoder(w).Encode(q), w.Flush(), in.Close())
		if err := json.NewDecoder(io.LimitReader(out, maxAnswer)).Decode(&a); err != nil {
			return errors.Join(sent, fmt.Errorf("read the answer: %w", err))
		}
		return nil
	})
	if ctx.Err() != nil {
		err = ctx.Err()
	}
	return a, err
}

// simulationError words for operators why there is no answer.
func simulationError(a answer, err error) error {
	switch {
	case err != nil:
	case a.Refusal != nil:
		return a.Refusal
	case a.Late:
		err = context.DeadlineExceeded
	default:
		err = errors.New(a.Error)
	}
	return fmt.Errorf("simulate: %w", err)
}

// Serve is the helper: it reads a question, plays, and writes the answer.
func Serve(in io.Reader, out io.Writer) error {
	if err := subprocess.Confine(memory); err != nil {
		return err
	}
	var q Request
	if err := gob.NewDecoder(bufio.NewReader(in)).Decode(&q); err != nil {
		return fmt.Errorf("read the question: %w", err)
	}
	return json.NewEncoder(out).Encode(play(&q))
}

func play(q *Request) (a answer) {
	stop := func() bool { return false }
	if q.Within != 0 {
		end := time.Now().Add(q.Within)
		stop = func() bool { return time.Now().After(end) }
	}
	m, err := whatif.New(q.Picture)
	if err != nil {
		return failed(err)
	}
	if q.Line == "" && !q.Changed {
		v := survivesView(m.Survives(stop))
		v.Node, v.At = q.Picture.Name, q.Picture.At
		return answer{Survives: &v}
	}
	var got *whatif.Answer
	if q.Changed {
		got, err = m.AskConfig(q.Services, stop)
	} else {
		got, err = m.Ask(q.Line, stop)
	}
	if err != nil {
		return failed(err)
	}
	v := whatIfView(got)
	v.Line, v.Node, v.At = q.Line, q.Picture.Name, q.Picture.At
	return answer{WhatIf: &v}
}

func failed(err error) answer {
	var word *whatif.WordError
	switch {
	case errors.As(err, &word):
		return answer{Refusal: &api.Refusal{Rule: "words", Text: word.Text}}
	case errors.Is(err, whatif.ErrStopped):
		return answer{Late: true}
	}
	return answer{Error: err.Error()}
}
