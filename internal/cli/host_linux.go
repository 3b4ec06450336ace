package cli

import (
	"context"
	"errors"

	"srr/internal/api/client"
	"srr/internal/platform"
)

// hasDaemon: srrd can run on this operating system.
const hasDaemon = true

type inspector = platform.Inspector

var inspectHost inspector = platform.Inspect

// explainUnreachable reports why no srrd can run on this host.
func (a *app) explainUnreachable(ctx context.Context, err error) {
	if _, local := errors.AsType[*client.Unreachable](err); !local {
		return
	}
	for _, f := range a.Inspect.Check(ctx, platform.Needs{}).AtLeast(platform.Fatal) {
		a.printError("%s", f.Error())
	}
}
