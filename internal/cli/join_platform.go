//go:build linux

package cli

import (
	"context"
	"errors"
	"fmt"
	"os"

	"srr/internal/doctor"
	"srr/internal/doctor/hostcheck"
	"srr/internal/identity"
	"srr/internal/pki/enrol"
	"srr/internal/sharedconfig/setup"
)

// enrolIfFit uses a token, unless this host does not meet the requirements of the role that the token grants. A host
// that has a main file may be a working node that needs new certificates, and is refused only if srrd cannot run.
func (a *app) enrolIfFit(ctx context.Context, t enrol.Token, mainFile string) (enrol.Enrolled, error) {
	refused := doctor.Unsupported
	if _, err := os.Stat(mainFile); err == nil {
		refused = doctor.Fatal
	}
	unfit := enrol.UnfitForServer
	faults := a.Inspect.Check(ctx, hostcheck.Needs{}).Err(refused)
	if faults == nil {
		unfit = enrol.UnfitForOSPF
		faults = a.Inspect.Check(ctx, hostcheck.Needs{OSPF: true}).Err(refused)
	}
	if faults == nil {
		unfit = enrol.UnfitForNothing
	}
	e, err := enrol.JoinAs(ctx, a.network(), t, enrol.Host{Unfit: unfit, Name: setup.MemberName(mainFile)})
	if errors.Is(err, enrol.ErrUnfit) && faults != nil {
		return e, fmt.Errorf("this host cannot be a server of the cluster, and the token is still valid: %w", faults)
	}
	if err == nil && unfit == enrol.UnfitForServer && e.Holder.Kind != identity.KindWitness { // a server of SRR 1.0.0
		a.print.line(text("warning: this host does not meet the requirements of a server; run srrd check-config"))
	}
	return e, err
}
