package applications

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"srr/lab/poll"
)

// driftPatience is the time within which the status must name a changed file.
var driftPatience = poll.Policy{Timeout: time.Minute, Interval: time.Second}

// changeStandby edits each application's configuration on the standby only, and then restores it.
func (j *journey) changeStandby(ctx context.Context) error {
	j.each(func(a *application) error {
		return j.standby.run(ctx, fmt.Sprintf("cp %s /root/%s.saved; echo '# changed' >>%[1]s", a.file, a.service))
	})
	began := time.Now()
	j.awaitWithin(ctx, driftPatience, func(a *application) error {
		return errors.Join(j.namesChange(ctx, j.active, a), j.namesChange(ctx, j.standby, a))
	})
	j.say("the status has named %d changed files after %.0f s", len(j.remaining()), time.Since(began).Seconds())
	j.each(func(a *application) error {
		return j.standby.run(ctx, fmt.Sprintf("cp /root/%s.saved %s", a.service, a.file))
	})
	return nil
}

// namesChange returns an error unless a host warns of the changed file, and still counts the service as protected.
func (j *journey) namesChange(ctx context.Context, h *host, a *application) error {
	status, err := h.output(ctx, commandTimeout, "srrctl status")
	if err != nil {
		return err
	}
	want := a.file + " differs between n1 and n2, and is newer on " + j.standby.name + " [files-differ]"
	if !strings.Contains(status, want) {
		return fmt.Errorf("the status on %s lacks %q:\n%s", h.name, want, status)
	}
	snapshot, err := h.snapshot(ctx)
	if err != nil {
		return err
	}
	svc, err := snapshot.FindService(a.service)
	if err == nil && !svc.Protected.Yes() {
		return fmt.Errorf("%s does not report it as protected", h.name)
	}
	return err
}
