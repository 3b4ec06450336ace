package daemontest

import (
	"testing"
	"time"
)

func TestRebootWaitsForTheOnlyStandby(t *testing.T) {
	for _, fault := range []string{"power-off", "stop-srrd"} {
		runCase(t, fault, func(t *testing.T) {
			p := operate(t, Features{Shared: true})
			absent := p.inject([]string{fault, "n2"})
			time.Sleep(10 * time.Second)
			time.AfterFunc(20*time.Second, func() { p.repair(absent) })
			p.expectOutput(p.member("n1"), "drain --for-reboot", 0, "waiting: web needs n1 until n2 is back")
			p.expectHolder("web", p.member("n2"))
		})
	}
}

func TestRebootWithStopNeedsNoStandby(t *testing.T) {
	Run(t, func(t *testing.T) {
		p := operate(t, Features{Shared: true})
		p.inject([]string{"power-off", "n2"})
		time.Sleep(10 * time.Second)
		p.expectOutput(p.member("n1"), "drain --for-reboot --stop --timeout 20s", 0, "n1 may be rebooted now")
	})
}
