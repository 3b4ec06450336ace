package leases

import (
	"fmt"
	"math"
	"time"

	"github.com/anishathalye/porcupine"
)

// history records the operations of nodes on the records of a unit. It must be linearizable.
type history struct{ operations []*operation }

type opKind uint8

const (
	take   opKind = iota // a new epoch begins, with the data of the last one
	resume               // another srrd process continues the epoch
	keep                 // the holder changes the data
)

type operation struct {
	kind    opKind
	service int
	epoch   uint64
	data    string
	call    time.Duration
	end     time.Duration // 0: the outcome is unknown
}

func (h *history) call(now time.Duration, o operation) *operation {
	o.call = now
	h.operations = append(h.operations, &o)
	return &o
}

func (o *operation) back(now time.Duration) { o.end = now }

// register is the state of one service.
type register struct {
	epoch uint64
	data  string
}

// step returns the possible next states. An operation with an unknown outcome may or may not take effect, but not in a
// later epoch.
func step(state, input, _ any) []any {
	r, o := state.(register), input.(*operation)
	after := register{o.epoch, o.data}
	switch {
	case o.kind == take && o.epoch > r.epoch && o.data == r.data,
		o.kind == resume && after == r:
		return []any{after}
	case o.kind == keep && o.epoch == r.epoch && o.end > 0:
		return []any{after}
	case o.kind == keep && o.end == 0 && o.epoch == r.epoch:
		return []any{r, after}
	case o.kind == keep && o.end == 0:
		return []any{r}
	}
	return nil
}

var model = (&porcupine.NondeterministicModel{
	Init: func() []any { return []any{register{}} },
	Step: step,
}).ToModel()

// check describes a violation of linearizability, or returns "".
func (h *history) check() string {
	services := map[int][]porcupine.Operation{}
	for i, o := range h.operations {
		end := int64(o.end)
		if end == 0 {
			end = math.MaxInt64
		}
		services[o.service] = append(services[o.service], porcupine.Operation{ClientId: i, Input: o, Call: int64(o.call), Return: end})
	}
	for i, os := range services {
		if porcupine.CheckOperationsTimeout(model, os, time.Minute) == porcupine.Illegal {
			return fmt.Sprintf("the %d operations on service %d fit into no order", len(os), i)
		}
	}
	return ""
}
