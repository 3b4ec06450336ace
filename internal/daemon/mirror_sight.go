package daemon

import (
	"fmt"
	"strings"

	"srr/internal/alarm"
	"srr/internal/api"
	"srr/internal/daemon/status"
	"srr/internal/mirror"
	"srr/internal/mirror/server"
)

// diskOf is what people see of a service that is a mirrored disk; nil: it is none.
func (d *Daemon) diskOf(service string) *status.Disk {
	s := d.byName[service]
	if s == nil || s.Agent.Mirror.Device == "" {
		return nil
	}
	state := d.mirrors.State(service)
	v := &status.Disk{Copies: state.Copies, Verify: state.Verify, Problem: state.Problem, VerifyEvery: s.Agent.Mirror.VerifyEvery}
	if p := d.mirroring.polled[service]; p.current(bootTime()) != nil && state.Copies == nil {
		v.Primary, v.Copies, v.Verify = p.from, p.progress.Copies, p.progress.Verify
	}
	v.Data, v.Heard = d.mirrors.Record(service)
	return v
}

// lookAtMirrors makes alarms of what is wrong with mirrored disks.
func (d *Daemon) lookAtMirrors() {
	found := map[string]api.Alarm{}
	note := func(code alarm.Code, service, text string) {
		a := api.NewAlarm(code, api.Alarm{Service: service, Text: text})
		a.Advice = strings.ReplaceAll(a.Advice, "NODE", d.cfg.Name)
		found[strings.TrimSpace(string(code)+" "+service)] = a
	}
	if d.mirroring.missing.Load() {
		note(alarm.Mirrors, "", "the mirror process keeps exiting")
	}
	d.lookAtMirrorProcess(note)
	for _, service := range mirroredBy(d.cfg.Services) {
		s := d.mirrors.State(service)
		if text := lacking(&s); text != "" {
			note(alarm.Copies, service, text)
		}
		for i := range s.Copies {
			if text := s.Copies[i].Unreadable; text != "" {
				note(alarm.BadSector, service, text)
			}
		}
		data, _ := d.mirrors.Record(service)
		r, err := mirror.Parse(data)
		d.followProgress(service, &s, &r)
		d.noteVerification(service, &s, &r)
		if s.Copies != nil {
			m := d.diskOf(service).View(d.cfg.Name)
			if text := m.Differences(); text != "" {
				note(alarm.ReplicasDiffer, service, text)
			}
			if text := m.Slowness(); text != "" {
				note(alarm.SlowReplica, service, text)
			}
		}
		if err == nil && s.Serving != 0 && r.Format() < mirror.LatestFormat {
			note(alarm.MirrorFormat, service, "the mirror has on-disk format 1, in which not every restored snapshot is detected")
		}
		if s.Growth.Problem != "" {
			note(alarm.Growth, service, "the growth of the disk is incomplete: "+s.Growth.Problem)
		}
		if s.Faulty() {
			note(alarm.Copy, service, "the replica of this node cannot be used: "+s.Problem)
		}
		if advice := replicaAdvice(service, d.cfg.Name, s.Problem); advice != "" {
			key := string(alarm.Copy) + " " + service
			a := found[key]
			a.Advice = advice
			found[key] = a
		}
	}
	d.mirroring.alarms = d.replace(d.mirroring.alarms, found)
}

// replicaAdvice replaces the advice of the alarm, which is to repair or overwrite the device, if that is sound.
func replicaAdvice(service, node, problem string) string {
	switch {
	case mirror.Stale(problem):
		return "start a node with an up-to-date replica, which resyncs this one: srrctl show " + service
	case mirror.Unrecorded(problem):
		return "compare the replicas: srrctl mirror accept " + service + " " + node
	}
	return ""
}

// lacking says which copies of a disk that this node has are not good. How far they are is no news.
func lacking(s *server.State) string {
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
