package daemon

import (
	"cmp"
	"context"

	"srr/internal/api"
)

// drainNode drains this node. For a reboot, it does so only once the cluster can do without the host.
func (d *Daemon) drainNode(ctx context.Context, c api.Command) (api.Reply, error) {
	if c.ForReboot {
		if reply, err := d.requestReboot(ctx, c); err != nil || reply.Deferred || c.Witness != "" {
			return reply, err
		}
	}
	warning := voteWarning(d.freshSnapshot())
	reply, err := d.execute(ctx, c)
	if warning != "" {
		reply.Warnings = append(reply.Warnings, warning+"; do not stop or reboot it before `srrctl drain --for-reboot` succeeds")
	}
	return reply, err
}

func (d *Daemon) requestReboot(ctx context.Context, c api.Command) (reply api.Reply, err error) {
	host := cmp.Or(c.Witness, d.config.Load().Name)
	loopErr := d.inLoop(ctx, func() {
		err = d.reboots.Request(host, c.StopRest)
		d.publish()
		request := d.snapshot.Load().RebootOf(host)
		reply = api.Reply{Text: "the cluster can do without " + host}
		if request == nil || request.Waits != "" {
			reply = api.Reply{Text: host + " waits for its turn to reboot", Deferred: true}
		}
	})
	return reply, cmp.Or(loopErr, err)
}

// undrainNode also withdraws the request to reboot. With ForReboot, it does nothing else. A server cancels its removal when
// it finds itself undrained; that of a witness, which is never drained, is canceled here.
func (d *Daemon) undrainNode(ctx context.Context, c api.Command) (api.Reply, error) {
	self := d.config.Load().Name
	host := cmp.Or(c.Witness, self)
	found := false
	err := d.inLoop(ctx, func() { found = d.reboots.Withdraw(host) })
	wasLeaving := false
	if err == nil && host != self && !c.ForReboot {
		wasLeaving, err = d.shared.CancelRemoval(ctx, host)
	}
	switch {
	case err != nil:
		return api.Reply{}, err
	case wasLeaving:
		return api.Reply{Text: "the removal of " + host + " is canceled"}, nil
	case host == self && !c.ForReboot:
		d.shared.ExpectDrained()
		return d.execute(ctx, c)
	case found:
		return api.Reply{Text: "the request to reboot " + host + " is withdrawn"}, nil
	}
	if other := d.freshSnapshot().TurnHolder(host); other != "" && other != self {
		text := "the request to reboot " + host + " was made on " + other
		return api.Reply{}, &api.Refusal{Rule: "not-here", Text: text, Advice: "on " + other + ": srrctl undrain " + host}
	}
	return api.Reply{Text: self + " holds no request to reboot " + host}, nil
}
