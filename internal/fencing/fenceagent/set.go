package fenceagent

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"
)

// Set is the agents of all devices of one node. The node has power while one of the devices is on. A Set is not empty.
type Set []*Agent

// LoadSet loads all devices of a node, or none: the others alone would not cut its power.
func LoadSet(devices []Device, run Runner) (Set, error) {
	var set Set
	for _, d := range devices {
		a, err := d.Load(run)
		if err != nil {
			return nil, err
		}
		set = append(set, a)
	}
	return set, nil
}

// Digest identifies what the agents control, regardless of their order. That of a single agent is the agent's own.
func (s Set) Digest() [sha256.Size]byte {
	if len(s) == 1 {
		return s[0].Digest()
	}
	var digests [][]byte
	for _, a := range s {
		digest := a.Digest()
		digests = append(digests, digest[:])
	}
	slices.SortFunc(digests, bytes.Compare)
	return sha256.Sum256(slices.Concat(digests...))
}

// Delay returns the longest time that the option delay makes an agent wait before it switches off.
func (s Set) Delay() (longest time.Duration) {
	for _, a := range s {
		for _, o := range a.options {
			longest = max(longest, o.delay())
		}
	}
	return longest
}

// Switch switches all devices at the same time, and waits for all of them, even if one fails.
func (s Set) Switch(ctx context.Context, to Power) error {
	return s.each(func(a *Agent) (Power, error) { return "", a.Switch(ctx, to) }).Err()
}

// Status asks all devices at the same time.
func (s Set) Status(ctx context.Context) Readings {
	return s.each(func(a *Agent) (Power, error) { return a.Status(ctx) })
}

func (s Set) each(action func(*Agent) (Power, error)) Readings {
	all := make(Readings, len(s))
	var running sync.WaitGroup
	for i, a := range s {
		running.Go(func() {
			power, err := action(a)
			all[i] = Reading{a.optionsFile, power, err}
		})
	}
	running.Wait()
	return all
}

// Reading is what one device has reported.
type Reading struct {
	OptionsFile string // names the device
	Power       Power  // empty after an error
	Err         error
}

// Readings are those of a Set, in its order.
type Readings []Reading

// Err returns the errors in one line. If there are several devices, it names those that have failed.
func (r Readings) Err() error {
	if len(r) == 1 {
		return r[0].Err
	}
	var faults []string
	for _, one := range r {
		if one.Err != nil {
			faults = append(faults, fmt.Sprintf("%s: %v", one.OptionsFile, one.Err))
		}
	}
	if faults == nil {
		return nil
	}
	return errors.New(strings.Join(faults, "; "))
}

// Power returns the state of the node: Off only if all devices report it, and "" if one has given no result.
func (r Readings) Power() Power {
	switch {
	case len(r) == 0 || r.Err() != nil:
		return ""
	case len(r.Off()) == len(r):
		return Off
	}
	return On
}

// Off returns the options files of the devices that report "off".
func (r Readings) Off() (files []string) {
	for _, one := range r {
		if one.Power == Off {
			files = append(files, one.OptionsFile)
		}
	}
	return files
}
