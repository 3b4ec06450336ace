//go:build lab

package systemd

import (
	"testing"
	"time"
)

// TestScreen: one listing notices a start of the unit, also under an alias, and of a part that was never loaded before.
func TestScreen(t *testing.T) {
	b := newBench(t)
	b.write("screened@.service", "[Unit]\nPartOf=screened.service\n[Service]\n"+sleeps+"\n")
	b.write("screened.service", wrapperUnit)
	b.write("plain.service", "[Service]\n"+sleeps+"\n[Install]\nAlias=nickname.service\nWantedBy=multi-user.target\n")
	systemctl(t, "enable", "plain.service")
	t.Cleanup(func() { systemctl(t, "disable", "--now", "plain.service", "screened@a.service") })
	wrapper, alias := b.agent("screened.service"), b.agent("nickname.service")
	expect := func(a *Agent, want bool) {
		t.Helper()
		if suspect, err := a.Screen(t.Context(), time.Now()); err != nil || suspect != want {
			t.Errorf("%s is suspect: %t, %v", a.unit, suspect, err)
		}
		b.probe(a, want)
	}
	expect(wrapper, false)
	expect(alias, false)
	systemctl(t, "start", "screened@a.service")
	expect(wrapper, true)
	expect(alias, false)
	systemctl(t, "start", "plain.service")
	expect(alias, true)
	systemctl(t, "stop", "screened@a.service")
	expect(wrapper, false)

	boot := ReadBoot("/")
	if link, started := alias.StartedAtBoot(boot); !started || link.Remedy() != "systemctl disable plain.service" {
		t.Errorf("the enabled unit: %+v, %t", link, started)
	}
	if link, started := wrapper.StartedAtBoot(boot); started {
		t.Errorf("the other unit: %+v", link)
	}
}
