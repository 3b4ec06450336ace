//go:build lab

package shared

import (
	"context"
	"slices"
	"sync"
	"time"

	"srr/lab/poll"
)

// This file has the safety properties of a walk.

// servesWithin is serves for a host whose reads may block.
func (w *walk) servesWithin(limit time.Duration, name string, meanwhile func() bool) bool {
	b := *w.bed
	ctx, cancel := context.WithTimeout(w.Ctx, limit)
	defer cancel()
	b.Ctx = ctx
	return b.serves(name, meanwhile)
}

func (w *walk) servesMirror(name string) bool {
	return w.servesWithin(2*time.Second, name, func() bool { return true })
}

// forbidTwoServingHosts fails the test if two hosts ever serve the mirror at once.
func (w *walk) forbidTwoServingHosts() {
	var running sync.WaitGroup
	w.Cleanup(running.Wait)
	running.Go(func() {
		for poll.Sleep(w.Ctx, 200*time.Millisecond) == nil {
			for i, name := range hostNames {
				if w.servesWithin(5*time.Second, name, func() bool { return slices.ContainsFunc(hostNames[i+1:], w.servesMirror) }) {
					w.Errorf("%s and another host serve the mirror at once", name)
					return
				}
			}
		}
	})
}

// mirrorIsSafe reports whether the mirror runs, and no fault so far will stop it. The server must know the mirror.
func (w *walk) mirrorIsSafe(on string) bool {
	primaries := hostsThat(func(name string) bool { return w.isConnected(name) && w.servesMirror(name) })
	if len(primaries) == 0 || w.currentName(on) == "" {
		return false
	}
	s, votes := w.snapshot(primaries[0]), 0
	if s.Quorum == nil || s.Shared == nil || s.Shared.Revision != w.view.Revision {
		return false
	}
	for _, v := range s.Quorum.Voters {
		if w.isConnected(v.Name) && v.Fault == "" {
			votes++
		}
	}
	return votes > len(s.Quorum.Voters)/2
}

// requireMirror fails unless the mirror runs after a command, without the operator's help. It may have moved.
func (w *walk) requireMirror() {
	w.Eventually("the mirror, which ran before the last command", func() bool { return slices.ContainsFunc(hostNames, w.servesMirror) })
}
