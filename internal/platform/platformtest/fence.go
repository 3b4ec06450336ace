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

// SetFenceDelay makes the fence device of the host confirm "off" so long after it has cut the power.
func (h *Host) SetFenceDelay(d time.Duration) {
	defer h.world.lock()()
	h.fenceLag = d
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
	code, output, delay := p.switchPower(options)
	return code, output, p.sleep(ctx, delay)
}

func (p *Process) switchPower(options map[string]string) (code int, output string, delay time.Duration) {
	defer p.lock()()
	hosts := p.host.world.hosts
	at := slices.IndexFunc(hosts, func(h *Host) bool { return h.Name == options["plug"] })
	if p.dead || at < 0 || hosts[at].fenceErr {
		return 1, "Unable to connect/login to fencing device", 0
	}
	switch target := hosts[at]; {
	case options["action"] == "on":
		target.powerOn()
	case options["action"] == "off" && target.kernel != nil:
		target.report(Event{Kind: Fenced, Detail: "by " + p.host.Name})
		target.powerOff()
		delay = target.fenceLag
	case options["action"] == "status" && target.kernel == nil:
		return 2, "Status: OFF", 0
	}
	return 0, "", delay
}
