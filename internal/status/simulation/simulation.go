// Package simulation runs what-if and survives queries in a helper process. srrd passes it a picture of the cluster,
// so that the simulation takes neither memory nor time from the daemon.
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

// Command is the hidden subcommand of the helper process, which runs Serve.
const Command = "simulation-helper"

// Request is a query about a picture: a what-if line, a different set of services on the local node, or, with
// neither, the effect of each single failure. It is sent with gob.
type Request struct {
	Picture  *whatif.Snapshot
	Line     string
	Services []service.Spec
	Changed  bool          // Services is set
	Within   time.Duration // time limit; 0: none
}

// response is the helper's reply, with one field set.
type response struct {
	WhatIf   *api.WhatIf   `json:"what_if,omitempty"`
	Survives *api.Survives `json:"survives,omitempty"`
	Refusal  *api.Refusal  `json:"refusal,omitempty"`
	Late     bool          `json:"late,omitempty"` // there was not enough time
	Error    string        `json:"error,omitempty"`
}

// Limits on the helper's memory and on the size of its response.
const (
	memory      = 1 << 30 // 64 nodes with 1,000 services need a tenth
	maxResponse = 16 << 20
)

// Runner is where requests are simulated.
type Runner uint8

// The runners.
const (
	Helper    Runner = iota // in a helper process
	InProcess               // in the caller's goroutine, without a limit on memory
)

// WhatIf simulates a what-if request.
func (r Runner) WhatIf(ctx context.Context, q Request) (api.WhatIf, error) {
	a, err := r.run(ctx, &q)
	if err != nil || a.WhatIf == nil {
		return api.WhatIf{}, simulationError(a, err)
	}
	return *a.WhatIf, nil
}

// Survives simulates each single failure.
func (r Runner) Survives(ctx context.Context, p *whatif.Snapshot) (api.Survives, error) {
	a, err := r.run(ctx, &Request{Picture: p})
	if err != nil || a.Survives == nil {
		return api.Survives{}, simulationError(a, err)
	}
	return *a.Survives, nil
}

// responseMargin is the time reserved for returning the response.
const responseMargin = time.Second

func (r Runner) run(ctx context.Context, q *Request) (response, error) {
	if end, ok := ctx.Deadline(); ok {
		q.Within = time.Until(end) - responseMargin
	}
	if r == InProcess {
		return simulate(q), nil
	}
	return callHelper(ctx, q)
}

func callHelper(ctx context.Context, q *Request) (a response, err error) {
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
		if err := json.NewDecoder(io.LimitReader(out, maxResponse)).Decode(&a); err != nil {
			return errors.Join(sent, fmt.Errorf("read the answer: %w", err))
		}
		return nil
	})
	if ctx.Err() != nil {
		err = ctx.Err()
	}
	return a, err
}

// simulationError returns the error for a request without a result.
func simulationError(a response, err error) error {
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

// Serve is the helper's main function: it reads a request, simulates it, and writes the response.
func Serve(in io.Reader, out io.Writer) error {
	if err := subprocess.Confine(memory); err != nil {
		return err
	}
	var q Request
	if err := gob.NewDecoder(bufio.NewReader(in)).Decode(&q); err != nil {
		return fmt.Errorf("read the question: %w", err)
	}
	return json.NewEncoder(out).Encode(simulate(&q))
}

func simulate(q *Request) (a response) {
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
		return response{Survives: &v}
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
	return response{WhatIf: &v}
}

func failed(err error) response {
	var word *whatif.WordError
	switch {
	case errors.As(err, &word):
		return response{Refusal: &api.Refusal{Rule: "words", Text: word.Text}}
	case errors.Is(err, whatif.ErrStopped):
		return response{Late: true}
	}
	return response{Error: err.Error()}
}
