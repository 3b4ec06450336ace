package daemon

import (
	"time"

	"srr/internal/alarm"
)

// hungShown is how long the alarm stands after a mirror process that hung was replaced.
const hungShown = 15 * time.Minute

// lookAtMirrorProcess makes alarms of what is wrong with the process that serves mirrored disks.
func (d *Daemon) lookAtMirrorProcess(note func(code alarm.Code, service, text string)) {
	if d.mirrors == nil {
		return
	}
	p := d.mirrors.Process()
	if p.Outdated != "" {
		note(alarm.MirrorOutdated, "", "the mirror process of the previous version still runs: "+p.Outdated)
	}
	if p.Binding.Fault != "" && len(mirroredBy(d.cfg.Services)) > 0 {
		note(alarm.Listen, "", p.Binding.Fault)
	}
	if !p.Hung.IsZero() && time.Since(p.Hung) < hungShown {
		note(alarm.MirrorHung, "", "the mirror process did not answer and was replaced at "+p.Hung.Format(time.TimeOnly))
	}
}

// passListsToMirrors gives the mirror process the CRLs that cannot be written, as on a full disk.
func (d *Daemon) passListsToMirrors() {
	if d.mirrors != nil {
		d.mirrors.SetCRLs(d.identity.UnsavedCRLs())
	}
}
