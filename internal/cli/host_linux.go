package cli

import (
	"context"
	"errors"

	"srr/internal/api/client"
	"srr/internal/doctor"
	"srr/internal/doctor/hostcheck"
)

// hasDaemon: srrd can run on this operating system.
const hasDaemon = true

type inspector = hostcheck.Inspector

var inspectHost inspector = hostcheck.Inspect

// explainUnreachable reports why no srrd can run on this host.
func (a *app) explainUnreachable(ctx context.Context, err error) {
	if _, local := errors.AsType[*client.Unreachable](err); !local {
		return
	}
	for _, f := range a.Inspect.Check(ctx, hostcheck.Needs{}).AtLeast(doctor.Fatal) {
		a.printError("%s", f.Error())
	}
}
