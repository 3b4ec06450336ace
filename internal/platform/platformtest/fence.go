package platformtest

import (
	"context"
	"slices"
	"strings"
	"time"
)

// fenceTime is how long a fence device takes for any action.
const fenceTime = 300 * time.Millisecond

const fenceMetadata = `<resource-agent name="fence_virtual">
<parameters><parameter name="plug" required="1"><content type="string"/></parameter></parameters>
<actions><action name="on"/><action name="off"/><action name="status"/></actions>
</resource-agent>`

// SetFenceFault makes the fence device of the host unreachable, or repairs it.
func (h *Host) SetFenceFault(faulty bool) {
	defer h.world.lock()()
	h.fenceErr = faulty
}

// runFenceAgent switches the host that the option plug names. The devices have a network of their own.
func (p *Process) runFenceAgent(ctx context.Context, _ string, _ []string, input string) (code int, output string, err error) {
	options := map[string]string{}
	for line := range strings.Lines(input) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		options[name] = value
	}
	if options["action"] == "metadata" {
		return 0, fenceMetadata, nil
	}
	if err := p.sleep(ctx, fenceTime); err != nil {
		return 0, "", err
	}
	defer p.lock()()
	hosts := p.host.world.hosts
	at := slices.IndexFunc(hosts, func(h *Host) bool { return h.Name == options["plug"] })
	if p.dead || at < 0 || hosts[at].fenceErr {
		return 1, "Unable to connect/login to fencing device", nil
	}
	switch target := hosts[at]; {
	case options["action"] == "on":
		target.powerOn()
	case options["action"] == "off" && target.kernel != nil:
		target.report(Event{Kind: Fenced, Detail: "by " + p.host.Name})
		target.powerOff()
	case options["action"] == "status" && target.kernel == nil:
		return 2, "Status: OFF", nil
	}
	return 0, "", nil
}
