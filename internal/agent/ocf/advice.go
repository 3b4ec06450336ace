package ocf

import (
	"time"

	"srr/internal/agent"
	"srr/internal/service"
)

// Advice is what the metadata says of times, as far as Describe has found it.
func Advice(n Name) agent.Advice {
	m := Known(n)
	monitor, _ := m.Action("monitor")
	_, reloads := m.Action("reload")
	return agent.Advice{
		Timeout: [service.NumPrimitives]time.Duration{
			service.Start: m.Timeout("start"), service.Stop: m.Timeout("stop"), service.Reload: m.Timeout("reload"),
			service.Check: min(m.Timeout("monitor"), time.Hour),
		},
		CheckInterval: monitor.Interval.Duration(),
		NoReload:      m != nil && !reloads,
	}
}
