package host

import (
	"time"

	"srr/internal/medium"
	"srr/internal/node"
	"srr/internal/service"
)

// Continue turns a host that is off into one that has been up for a while with running services, and restarts srrd on
// it, which adopts them. Its ospfd is left as it is. saved returns the state that srrd had saved in this boot.
func (h *Host) Continue(running []string, saved func(medium.BootID) map[string]node.Saved) {
	if h.on {
		return
	}
	h.on, h.paused, h.deferred, h.masked = true, false, nil, false
	h.boots++
	h.clock.change(h.now())
	h.routes, h.procs, h.enforced = map[string]route{}, map[string]bool{}, map[string]*enforcedUnit{}
	for _, name := range running {
		s := h.spec(name)
		if s == nil {
			continue
		}
		h.setProcess(name, s.Primitives[service.Start])
		h.setRoute(name, !s.Resource(), !s.Resource())
	}
	h.Wipe()
	h.disk.read(node.Encode(saved(h.bootID())))
	h.StartDaemon()
}

// WallOffset is the offset of a wall clock that shows t at the beginning of a run.
func WallOffset(t time.Time) time.Duration { return t.Sub(wallStart) }

// SetTook sets the durations of primitives on this host. If took reports false, a random one is used.
func (h *Host) SetTook(took func(name string, p service.Primitive) (time.Duration, bool)) {
	h.took = took
}
