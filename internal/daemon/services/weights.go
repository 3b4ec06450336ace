package services

import (
	"fmt"
	"strings"

	"srr/internal/agent/process"
	"srr/internal/config"
	"srr/internal/health"
	"srr/internal/health/weights"
	"srr/internal/node"
	"srr/internal/service"
)

// weightState runs the probes of all weights, regardless of the state of their services. The loop owns it.
type weightState struct {
	scheduler *health.Scheduler
	probes    map[string]*weights.Probe // by the name of their job: the service, a space, and the definition
	byService map[string][]*weights.Probe
	offsets   map[string]int // as last reported to the core
}

// configureWeights applies the configuration. An unchanged weight keeps its result.
func (sv *Services) configureWeights() {
	w := &sv.weights
	old, jobs := w.probes, map[string]health.Config{}
	w.probes, w.byService = map[string]*weights.Probe{}, map[string][]*weights.Probe{}
	for _, s := range sv.host.Config().ByPriority {
		for _, c := range s.Weights {
			job := fmt.Sprintf("%s %#v", s.Name, c)
			w.probes[job] = old[job]
			if old[job] == nil {
				w.probes[job] = &weights.Probe{Check: sv.weightCheck(s, c), Weight: c.Weight, Reverse: c.Reverse}
			}
			p := w.probes[job]
			w.byService[s.Name] = append(w.byService[s.Name], p)
			jobs[job] = health.Config{
				Check: p.Check, Interval: c.Interval, Timeout: c.Timeout,
				Thresholds: service.Thresholds{Fall: c.Fall, Rise: c.Rise, Tolerance: sv.tolerance},
			}
		}
	}
	w.scheduler.Set(jobs)
	for name := range w.offsets { // the core may have a new instance
		offset, complete := weights.Sum(w.byService[name])
		if complete {
			w.offsets[name] = offset
		}
		sv.host.Step(node.Weight{Service: name, Offset: w.offsets[name]})
		if len(w.byService[name]) == 0 {
			delete(w.offsets, name)
		}
	}
}

func (sv *Services) weightCheck(s *config.Service, c config.Weight) health.Check {
	if c.File != "" {
		return &weights.File{Path: c.File}
	}
	command, err := sv.host.OpenCommand(sv.opt.Processes, s.Name, process.Command{Argv: c.Command})
	if err != nil {
		sv.host.Log.Error("a weight counts as 0 until its definition changes or srrd restarts", "service", s.Name, "err", err)
		return &weights.File{}
	}
	return &weights.Command{Of: &health.Primitive{Caller: command, Request: sv.checkRequest(s)}}
}

// handleWeightReport processes the result of a probe, and notifies the core if the sum has changed.
func (sv *Services) handleWeightReport(r health.Report) {
	w := &sv.weights
	p := w.probes[r.Service]
	if p == nil {
		return
	}
	p.Take(r)
	name, _, _ := strings.Cut(r.Service, " ")
	offset, complete := weights.Sum(w.byService[name])
	if was, reported := w.offsets[name]; !complete || reported && was == offset {
		return
	}
	sv.host.Log.Info("the sum of the weights has changed", "service", name, "from", w.offsets[name], "to", offset, "why", r.Text)
	w.offsets[name] = offset
	sv.host.Step(node.Weight{Service: name, Offset: offset})
}
