package daemon

import (
	"time"

	"srr/internal/medium"
	"srr/internal/node"
	"srr/internal/service"
)

// apply applies the core's output, and reports whether the daemon may exit.
func (d *Daemon) apply() (exit bool) {
	o, settled := d.applier.Apply(d.host.SinceBoot())
	if !settled {
		d.log.Error("the routes do not converge")
	}
	d.network.Applied()
	d.quorum.ReportFitness(o.Version)
	d.quorum.PollVoters()
	events := d.core.TakeEvents()
	for _, e := range events {
		d.logEvent(e)
	}
	d.services.Observe(events)
	d.publishSoon(len(events) > 0)
	d.services.RunHooks((d.exit.stopping || d.exit.shutdown) && !d.exit.detach)
	return settled && (o.Exit || d.detached())
}

// world implements apply.World, which defines the order of these calls.
type world struct{ d *Daemon }

func (w world) Save(saves map[string]node.Saved) (isSettled func() bool) {
	if len(saves) == 0 {
		return nil
	}
	written := w.d.store.Put(node.Encode(saves))
	return func() bool {
		select {
		case <-written:
			return true
		default:
			return w.d.diskFault != ""
		}
	}
}

// Wake sends an empty request: the loop applies the output after each one.
func (w world) Wake(after time.Duration) { time.AfterFunc(after, func() { w.d.host.Do(func() {}) }) }

func (w world) Route(o *node.Output, again bool) bool {
	w.d.services.Bar(o)
	return w.d.network.Route(o, again)
}

func (w world) Lease(wanted map[service.Unit]node.WantLease) { w.d.quorum.Want(wanted) }
func (w world) Flood(records []medium.Record)                { w.d.network.Flood(records) }
func (w world) Call(calls map[string]node.Call)              { w.d.services.Call(calls) }

func (w world) Check(o *node.Output) {
	w.d.services.Check(o)
	w.d.network.Drain(o)
}
