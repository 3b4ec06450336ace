package redistribution

import "context"

// KeepFlushed makes ospfd keep its flushed LSAs for a minute from now. The hidden command (FRR 8.4 and later) selects the
// default delay and restarts the timer; it leaves no line in the configuration.
func (r *Redistributor) KeepFlushed(ctx context.Context) error {
	if err := r.lock(ctx); err != nil {
		return err
	}
	defer r.unlock()
	if is, err := r.read(ctx); err != nil || !is.router {
		return err // `router ospf` would recreate an instance that the operator has just removed
	}
	return r.write(ctx, []string{"router ospf", "no ospf maxage-delay", "exit"})
}
