package frrcheck

import (
	"slices"
	"strings"
	"testing"
	"time"

	"srr/internal/doctor"
)

// tolerantTimers turns the tuned capture into what doctor recommends for a tolerance of 3 s.
var tolerantTimers = []string{
	`"timerMsecs":100,`, `"timerMsecs":1000,`, `"timerDeadSecs":1,`, `"timerDeadSecs":4,`, `interval":50`, `interval":500`, `multiplier":3`, `multiplier":7`,
}

func allLines(findings []doctor.Finding) (text string) {
	for _, f := range findings {
		text += strings.Join(f.Lines, "\n") + "\n"
	}
	return text
}

func TestCheckTolerance(t *testing.T) {
	tuned, tolerant := captured{"tuned", strings.NewReplacer()}, captured{"tuned", strings.NewReplacer(tolerantTimers...)}
	fastRouter := captured{"tuned", strings.NewReplacer(append([]string{`"remote-detect-multiplier":3`, `"remote-detect-multiplier":6`}, tolerantTimers...)...)}
	bgp := func(timers string) VTY {
		return says{tolerant, "bgpd", "show bgp neighbors json", `{"eth0": {"bgpState": "Established", ` + timers + `}, "eth1": {"bgpState": "Active", "bgpTimerHoldTimeMsecs": 3}}`}
	}
	ospf6 := says{
		says{tolerant, "ospf6d", "show ipv6 ospf6 neighbor json", `{"neighbors": [{"interfaceName": "eth0"}]}`},
		"ospf6d", "show ipv6 ospf6 interface json", `{"eth0": {"timerIntervalsConfigHello": 1, "timerIntervalsConfigDead": 3}, "lo": {}}`,
	}
	const s = time.Second
	for name, c := range map[string]struct {
		vty          VTY
		tolerance    time.Duration
		want, remedy string
	}{
		"no tolerance":   {tuned, 0, "", ""},
		"no FRR":         {captured{"nowhere", nil}, 3 * s, "", ""},
		"default timers": {captured{"default", nil}, 30 * s, "", ""},
		"fast timers":    {tuned, 3 * s, "warn ospf-tolerance eth0; warn bfd-tolerance 10.71.1.2", "ip ospf dead-interval 4\nip ospf hello-interval 1"},
		"just enough":    {tolerant, 3 * s, "", ""},
		"just too short": {tolerant, 3*s + time.Millisecond, "warn ospf-tolerance eth0; warn bfd-tolerance 10.71.1.2", "detect-multiplier 8\nreceive-interval 500"},
		"largest":        {tolerant, 120 * s, "warn ospf-tolerance eth0; warn bfd-tolerance 10.71.1.2", "detect-multiplier 241"},
		"fast router":    {fastRouter, 3 * s, "warn bfd-tolerance 10.71.1.2", "detect-multiplier 7"},
		"OSPFv3":         {ospf6, 3 * s, "warn ospf6-tolerance eth0", "ipv6 ospf6 dead-interval 4"},
		"short hold":     {bgp(`"bgpTimerHoldTimeMsecs": 3000, "bgpTimerKeepAliveIntervalMsecs": 1000`), 3 * s, "warn bgp-tolerance eth0", "neighbor eth0 timers 1 5"},
		"long hold":      {bgp(`"bgpTimerHoldTimeMsecs": 5000, "bgpTimerKeepAliveIntervalMsecs": 1000`), 3 * s, "", ""},
		"no hold time":   {bgp(`"bgpTimerHoldTimeMsecs": 0`), 3 * s, "", ""},
	} {
		found := CheckTolerance(t.Context(), c.vty, c.tolerance)
		if got := bad(found); got != c.want || !strings.Contains(allLines(found), c.remedy) {
			t.Errorf("%s: %q, want %q with %q in\n%s", name, got, c.want, c.remedy, allLines(found))
		}
	}
}

// TestAdviceFitsTolerance: no other check recommends timers that CheckTolerance would warn of, or objects to its remedy.
func TestAdviceFitsTolerance(t *testing.T) {
	e := expected
	e.Tolerance = 3 * time.Second
	for name, edit := range map[string][]string{"with BFD": tolerantTimers, "without BFD": append([]string{" ip ospf bfd", " !"}, tolerantTimers...)} {
		if got := bad(report(t, "tuned", wellHost, e, edit...)); got != "" {
			t.Errorf("%s: %s", name, got)
		}
	}
	advice := allLines(report(t, "default", wellHost, e))
	if !strings.Contains(advice, "ip ospf dead-interval 4\n") || strings.Contains(advice, "minimal") || strings.Contains(advice, "bfd") {
		t.Errorf("for default timers:\n%s", advice)
	}
	advice = allLines(report(t, "tuned", wellHost, e, `interval":50`, `interval":5000`))
	if !strings.Contains(advice, "detect-multiplier 7\nreceive-interval 500\n") {
		t.Errorf("for slow BFD:\n%s", advice)
	}
}

func TestFitBFD(t *testing.T) {
	findings := []doctor.Finding{
		{Name: "bgp-bfd", Lines: []string{"configure terminal", "router bgp 65001", "neighbor eth0 bfd", "end"}},
		{Name: "ospf6-spf", Lines: onRouter("timers throttle spf 0 50 1000")},
	}
	want := slices.Concat(bfdProfile(3*time.Second), []string{"router bgp 65001", "neighbor eth0 bfd", "neighbor eth0 bfd profile srr", "end"})
	if got := FitBFD(findings, 3*time.Second); !slices.Equal(got[0].Lines, want) || !slices.Equal(got[1].Lines, findings[1].Lines) {
		t.Errorf("%q", got)
	}
	if got := FitBFD(findings, 0); allLines(got) != allLines(findings) {
		t.Errorf("without a tolerance: %q", got)
	}
}
