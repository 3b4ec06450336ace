package storage

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"srr/internal/alarm"
	"srr/internal/api"
	"srr/internal/daemon/subsystem"
	"srr/internal/mirror"
	"srr/internal/mirror/server"
	"srr/internal/status"
)

// Disk returns the status of a mirrored disk; nil if the service is none.
func (st *Storage) Disk(service string) *status.Disk {
	s := st.host.Config().Service(service)
	if s == nil || s.Agent.Mirror.Device == "" {
		return nil
	}
	state := st.client.State(st.id(service))
	v := &status.Disk{
		Copies: state.Copies, Verify: state.Verify, Problem: state.Problem, ProblemCode: state.ProblemCode,
		VerifyEvery: s.Agent.Mirror.VerifyEvery, Reconnects: state.Reconnects, External: s.Agent.Mirror.Metadata != "",
		Device: s.Agent.Mirror.Device, Metadata: s.Agent.Mirror.Metadata,
	}
	if p := st.polled[service]; p.current(st.host.SinceBoot()) != nil && state.Copies == nil {
		v.Primary, v.Copies, v.Verify = p.from, p.progress.Copies, p.progress.Verify
	}
	if p := st.polled[service]; p != nil {
		v.Follower = &p.follower
		v.FollowingNode = p.followingNode
	}
	v.Data, v.Heard = st.client.Record(st.id(service))
	return v
}

// Alarms implements subsystem.Subsystem.
func (st *Storage) Alarms() []subsystem.Alarm { return st.alarms.List() }

func (st *Storage) raise(code alarm.Code, service, text, advice string) {
	a := api.NewAlarm(code, api.Alarm{Service: service, Text: text})
	a.Advice = cmp.Or(advice, strings.ReplaceAll(a.Advice, "NODE", st.host.Config().Name))
	st.alarms.Set(strings.TrimSpace(string(code)+" "+service), a)
}

// hungShown is how long the alarm lasts after a hung mirror process was replaced.
const hungShown = alarm.MirrorHungFor

// checkMirrors recomputes the alarms, and follows resyncs and verifications.
func (st *Storage) checkMirrors() {
	st.alarms = subsystem.AlarmSet{}
	mirrored, p := mirroredBy(st.host.Config().Services), st.client.Process()
	if st.processDown.Load() {
		st.raise(alarm.Mirrors, "", "the mirror process keeps exiting", "")
	}
	if p.Outdated != "" {
		st.raise(alarm.MirrorOutdated, "", "the mirror process of the previous version still runs: "+p.Outdated, "")
	}
	if len(mirrored) > 0 {
		st.raise(alarm.Listen, "", p.Binding.Fault, "")
	}
	if !p.Hung.IsZero() && time.Since(p.Hung) < hungShown {
		st.raise(alarm.MirrorHung, "", "the mirror process did not answer and was replaced at "+p.Hung.Format(time.TimeOnly), "")
	}
	for _, service := range mirrored {
		st.checkMirror(service)
	}
}

func (st *Storage) checkMirror(service string) {
	s, self := st.client.State(st.id(service)), st.host.Config().Name
	raise := func(code alarm.Code, text string) { st.raise(code, service, text, "") } // nothing without a text
	raise(alarm.Copies, outdatedReplicas(&s))
	for i := range s.Copies {
		if text := s.Copies[i].Unreadable; text != "" {
			raise(alarm.BadSector, text)
		}
		if s.Copies[i].Stalled {
			raise(alarm.DiskStalled, stallText(&s))
		}
	}
	data, heard := st.client.Record(st.id(service))
	r, err := mirror.Parse(data)
	st.followProgress(service, &s, &r)
	st.noteVerification(service, &s, &r)
	st.watchFollower(service, &s, r.Follower)
	st.noteFollowerFindings(service, &s)
	st.findFollowingNode(service, &s, heard && data == "")
	if s.Copies != nil {
		m := st.Disk(service).View(self)
		raise(alarm.ReplicasDiffer, m.Differences())
		raise(alarm.SlowReplica, m.Slowness())
		text, advice := status.FollowerAlarm(service, m.Follower)
		st.raise(alarm.FollowerBehind, service, text, advice)
	}
	st.watchSource(service)
	if err == nil && s.Serving != 0 && r.Format() < mirror.LatestFormat {
		raise(alarm.MirrorFormat, "the mirror has on-disk format 1, in which not every restored snapshot is detected")
	}
	if s.Growth.Problem != "" {
		raise(alarm.Growth, "the growth of the disk is incomplete: "+s.Growth.Problem)
	}
	if s.Faulty() && !st.Disk(service).View(self).AtRecoverySite() {
		st.raise(alarm.Copy, service, "the replica of this node cannot be used: "+s.Problem, replicaAdvice(service, self, s.ProblemCode))
	}
}

// replicaAdvice returns advice for a problem that is not the device's fault. The alarm's default advice is to repair or
// overwrite the device.
func replicaAdvice(service, node string, problem mirror.FaultCode) string {
	switch problem {
	case mirror.FaultStale:
		return "start a node with an up-to-date replica, which resyncs this one: srrctl show " + service
	case mirror.FaultForeign:
		return "check that mirror.device and mirror.metadata of " + service + " lead to the right devices on " + node
	case mirror.FaultUnrecorded:
		return "compare the replicas: srrctl mirror accept " + service + " " + node
	}
	return ""
}

// outdatedReplicas names the outdated replicas of a disk whose primary is this node. It omits their progress, so that
// the alarm's text stays the same.
func outdatedReplicas(s *server.State) string {
	var nodes []string
	for i := range s.Copies {
		if !s.Copies[i].Good {
			nodes = append(nodes, s.Copies[i].Node)
		}
	}
	if nodes == nil {
		return ""
	}
	return fmt.Sprintf("%d of %d replicas are up to date; not on %s", len(s.Copies)-len(nodes), len(s.Copies), strings.Join(nodes, " and "))
}

func stallText(s *server.State) string {
	if s.Diskless {
		return "requests wait: the device " + s.Device + " has failed, and no other up-to-date replica responds"
	}
	return "requests wait: the device " + s.Device + " does not respond, and no other node can take over"
}
