package daemontest

import (
	"fmt"
	"maps"
	"slices"

	"srr/internal/notify/hooks"
	"srr/internal/platform/platformtest"
)

// This file judges the rule WrongHook.

type instanceKey struct {
	host    *platformtest.Host
	service string
}

// hookHistory is what the hooks of one service on one host were told.
type hookHistory struct {
	last hooks.State
	// kept means that since the last master hook, the program has run there and nowhere else, and no fault was notified.
	kept bool
}

// checkHooks follows an event. The judge's lock is held.
func (j *judge) checkHooks(e platformtest.Event) {
	switch e.Kind {
	case platformtest.HookRan:
		j.checkHook(e)
	case platformtest.Started, platformtest.Stopped:
		for key, h := range j.hooks {
			if key.service == e.Service {
				h.kept = false
			}
		}
	case platformtest.Booted:
		maps.DeleteFunc(j.hooks, func(key instanceKey, _ *hookHistory) bool { return key.host == e.Host })
	}
}

func (j *judge) checkHook(e platformtest.Event) {
	key := instanceKey{host: e.Host, service: e.Service}
	if j.hooks[key] == nil {
		j.hooks[key] = &hookHistory{}
	}
	h := j.hooks[key]
	state := hooks.State(e.Detail)
	switch {
	case state == h.last:
		j.violate(WrongHook, idOf(e.Service), fmt.Sprintf("%s has run the hooks of %s twice in a row, want once", e.Host.Name, state))
	case state == hooks.Master && h.kept:
		j.violate(WrongHook, idOf(e.Service), e.Host.Name+" has run the hooks of backup and master, want none without a failover")
	case state == hooks.Master:
		h.kept = !j.anyOther(j.site.member(e.Host.Name), j.services[idOf(e.Service)].hasProgramOn)
	case state != hooks.Backup:
		h.kept = false
	}
	h.last = state
}

func (j *judge) checkHooksAtRest() {
	defer j.lock()()
	for key, h := range j.hooks {
		o := j.services[idOf(key.service)]
		announces := key.service == o.startedName() && key.host.Announces(o.address)
		if isMaster := h.last == hooks.Master; isMaster != announces {
			j.violate(WrongHook, o.id, fmt.Sprintf("the last hook on %s was %s, want master only with the address", key.host.Name, h.last))
		}
	}
}

// startedName is the name under which the service was last started. A rename may succeed although its command has failed.
func (o *observed) startedName() string {
	for _, start := range slices.Backward(o.starts) {
		if start.Service != o.dependency() {
			return start.Service
		}
	}
	return o.name
}
