package console

import (
	"regexp"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"srr/internal/api"
	"srr/internal/api/apitest"
)

var sampleLine = regexp.MustCompile(`^([a-zA-Z_:][a-zA-Z0-9_:]*)(?:\{((?:[a-z_]+="(?:[^"\\\n]|\\[\\"n])*",?)*)\})? (\S+)$`)

// readMetrics checks the text format and returns the samples by name and labels.
func readMetrics(t *testing.T, text string) map[string]float64 {
	t.Helper()
	out := map[string]float64{}
	family, kind, helped := "", "", map[string]bool{}
	for line := range strings.SplitSeq(strings.TrimSuffix(text, "\n"), "\n") {
		if rest, ok := strings.CutPrefix(line, "# HELP "); ok {
			name, help, _ := strings.Cut(rest, " ")
			if helped[name] || !strings.HasSuffix(help, ".") && !strings.HasSuffix(help, "unknown.") {
				t.Errorf("%s is begun twice, or its help is no sentence: %q", name, help)
			}
			helped[name] = true
			continue
		}
		if rest, ok := strings.CutPrefix(line, "# TYPE "); ok {
			family, kind, _ = strings.Cut(rest, " ")
			continue
		}
		m := sampleLine.FindStringSubmatch(line)
		if m == nil {
			t.Errorf("%q is no sample", line)
			continue
		}
		value, err := strconv.ParseFloat(m[3], 64)
		if m[1] != family || err != nil || !helped[family] {
			t.Errorf("%q stands below %s", line, family)
		}
		if (kind == "counter") != strings.HasSuffix(family, "_total") {
			t.Errorf("%s is a %s", family, kind)
		}
		key := m[1] + "{" + m[2] + "}"
		if _, twice := out[key]; twice {
			t.Errorf("%s is listed twice", key)
		}
		out[key] = value
	}
	return out
}

func TestMetrics(t *testing.T) {
	s := newSite(t)
	snap := apitest.Shop()
	snap.Services[0].Group = "evil\"\\\n}"
	snap.Quorum.Watchdog = &api.Watchdog{Mode: "observe", State: api.WatchdogArmed, Expiries: 2}
	snap.Quorum.Fencing = []api.FenceDevice{{Node: "n2", Power: "on", Verified: true}, {Node: "n3", Fault: "no route", Verified: true}}
	s.fake.SetSnapshot(snap)
	s.server.latestEvents.add(api.Event{Service: "dns", From: "active/stopped", To: "active/starting"})
	got := readMetrics(t, s.get(s.as("viewer"), "/metrics").body)
	for key, want := range map[string]float64{
		`srr_service_running{service="dns",group=""}`:                               1,
		`srr_service_running{service="mail",group=""}`:                              0,
		`srr_service_running{service="disk",group="evil\"\\\n}"}`:                   1,
		`srr_unit_eligible{unit="group/shop"}`:                                      2,
		`srr_unit_stopped{unit="ftp"}`:                                              1,
		`srr_node_up{router_id="10.0.0.3",peer="n3"}`:                               0,
		`srr_node_flag{router_id="10.0.0.2",peer="n2",flag="drained"}`:              1,
		`srr_instance_state{service="dns",state="active/failed"}`:                   1,
		`srr_instance_failures{service="dns"}`:                                      2,
		`srr_address_announced{service="web",address="192.0.2.80"}`:                 1,
		`srr_instance_health{service="web"}`:                                        1,
		`srr_problems{severity="critical"}`:                                         1,
		`srr_alarms{code="digest"}`:                                                 1,
		`srr_transitions_total{service="dns",state="active/starting"}`:              1,
		`srr_medium_up{kind="ospf (frr)"}`:                                          1,
		`srr_quorum_reached{}`:                                                      1,
		`srr_voter_answers{voter="pi"}`:                                             0,
		`srr_voter_round_trip_seconds{voter="n2"}`:                                  0.0011,
		`srr_mirror_copies{service="disk"}`:                                         3,
		`srr_mirror_copies_good{service="disk"}`:                                    2,
		`srr_cluster_info{name="prod"}`:                                             1,
		`srr_service_served{service="web",answer="yes",cause=""}`:                   1,
		`srr_service_served{service="mail",answer="no",cause="not-running"}`:        1,
		`srr_service_served{service="ftp",answer="not applicable",cause="stopped"}`: 1,
		`srr_service_protected{service="dns",answer="no",cause="no-standby"}`:       1,
		`srr_service_successor{service="web",peer="n2"}`:                            1,
		`srr_instance_preflight{service="dns",result="failed"}`:                     1,
		`srr_instance_flag{service="web",flag="announced"}`:                         1,
		`srr_node_evidence_age_seconds{router_id="10.0.0.2",peer="n2"}`:             40,
		`srr_nodes_expected{}`:                                                      3,
		`srr_nodes_missing{}`:                                                       1,
		`srr_voters{}`:                                                              3,
		`srr_voters_needed{}`:                                                       2,
		`srr_voters_usable{}`:                                                       2,
		`srr_watchdog_armed{}`:                                                      0,
		`srr_watchdog_failed{}`:                                                     0,
		`srr_watchdog_observed_resets_total{}`:                                      2,
		`srr_fence_device_ready{peer="n2"}`:                                         1,
		`srr_fence_device_ready{peer="n3"}`:                                         0,
		`srr_fence_device_verified{peer="n3"}`:                                      1,
		`srr_leases_held{}`:                                                         1,
	} {
		if v, ok := got[key]; !ok || v != want {
			t.Errorf("%s is %v, want %v", key, v, want)
		}
	}
	for key := range got {
		if strings.HasPrefix(key, `srr_instance_state{service="mail"`) {
			t.Errorf("%s is an instance of another node", key)
		}
		if strings.HasPrefix(key, `srr_service_successor{service="dns"`) {
			t.Errorf("%s is not protected", key)
		}
	}
}

// TestMetricsOfAnOlderDaemon: missing evidence has no samples.
func TestMetricsOfAnOlderDaemon(t *testing.T) {
	s := newSite(t)
	snap := apitest.Shop()
	for i := range snap.Services {
		svc := &snap.Services[i]
		svc.Served, svc.Protected = nil, nil
		for k := range svc.Instances {
			svc.Instances[k].Preflight = nil
		}
	}
	for i := range snap.Nodes {
		snap.Nodes[i].ConfirmedAt = time.Time{}
	}
	s.fake.SetSnapshot(snap)
	evidence := regexp.MustCompile(`^srr_(service_(served|protected|successor)|instance_preflight|node_evidence)`)
	for key := range readMetrics(t, s.get(s.as("viewer"), "/metrics").body) {
		if evidence.MatchString(key) {
			t.Errorf("%s is exported without evidence", key)
		}
	}
}

// TestLatestEventsFollowsTheTimeLine: it caches past and new events, but counts only new ones.
func TestLatestEventsFollowsTheTimeLine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, c := apitest.NewFake(), newLatestEvents()
		go c.follow(t.Context(), f)
		synctest.Wait()
		for _, e := range []api.Event{
			{Service: "dns", From: "active/stopped", To: "active/starting"},
			{Service: "dns", From: "active/stopped", To: "active/starting"},
			{Service: "dns", From: "active/started", To: "active/started", Reason: "restart in place"},
			{Reason: "command", Detail: "anna: move shop n2"},
		} {
			f.Append(e)
		}
		synctest.Wait()
		c.mu.Lock()
		defer c.mu.Unlock()
		if c.transitions[transition{"dns", "active/starting"}] != 2 || len(c.transitions) != 1 || c.commands != 1 || c.events != 4 || len(c.kept) != 9 {
			t.Errorf("%+v", c)
		}
	})
}

// TestLatestEventsForgets: its memory is bounded, and the newest is kept.
func TestLatestEventsForgets(t *testing.T) {
	c := newLatestEvents()
	close(c.ready)
	for i := range 5 * maxKept {
		c.keep(api.Event{Sequence: uint64(i)})
	}
	got, err := c.newest(t.Context(), maxKept, func(*api.Event) bool { return true })
	if err != nil || len(got) != maxKept || got[0].Sequence != 5*maxKept-1 || cap(c.kept) > 4*maxKept {
		t.Errorf("%d events, the first is %d, %d in memory: %v", len(got), got[0].Sequence, cap(c.kept), err)
	}
}

func TestMirrorProgressMetrics(t *testing.T) {
	s := newSite(t)
	snap := apitest.Shop()
	disk, _ := snap.FindService("disk")
	disk.Mirror.Copies[1].SlowSeconds = 1.5
	disk.Mirror.Copies[2] = api.MirrorCopy{Node: "n3", State: api.CopyCatchingUp, CopiedBytes: 40, ToCopyBytes: 100, SentBytes: 10, LeftSeconds: 6}
	disk.Mirror.Verification = &api.Verification{State: api.VerifyComplete, Ended: apitest.Now, RepairedBytes: 4096, DifferingBytes: 8192}
	s.fake.SetSnapshot(snap)
	got := readMetrics(t, s.get(s.as("viewer"), "/metrics").body)
	for key, want := range map[string]float64{
		`srr_mirror_left_bytes{service="disk",copy="n3"}`:     60,
		`srr_mirror_left_seconds{service="disk",copy="n3"}`:   6,
		`srr_mirror_sent_bytes{service="disk",copy="n3"}`:     10,
		`srr_mirror_slow_seconds{service="disk",copy="n2"}`:   1.5,
		`srr_mirror_verify_repaired_bytes{service="disk"}`:    4096,
		`srr_mirror_verify_differing_bytes{service="disk"}`:   8192,
		`srr_mirror_verify_timestamp_seconds{service="disk"}`: float64(apitest.Now.Unix()),
	} {
		if v, ok := got[key]; !ok || v != want {
			t.Errorf("%s is %v, want %v", key, v, want)
		}
	}
}
