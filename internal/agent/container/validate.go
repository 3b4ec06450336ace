package container

import (
	"context"
	"errors"
	"fmt"

	"srr/internal/agent"
)

// Validate reports what this host lacks for the container; an *agent.Unvalidated if the engine does not respond. Path
// is the search path for the engine; empty: the PATH of primitives.
func Validate(ctx context.Context, o Options, path string) error {
	if o.Resource && (needsAddress(o.Options) || needsAddress(o.Command)) {
		return errors.New("the container uses " + placeholder + ", and the service has no address; give it addresses")
	}
	e, err := findEngine(o.Engine, path)
	if err != nil {
		return err
	}
	if o.Strict && e.name == docker {
		return errors.New("a Docker container cannot be strict, or in a group with a strict service: " +
			"nothing would stop it when its lease expires while srrd is down; use the package podman")
	}
	err = e.inspectImages(ctx, o.Image)
	switch {
	case err == nil:
		return nil
	case errors.Is(err, errNoImage):
		return &agent.Absent{Why: fmt.Sprintf("the image %s is not on this node, and srrd never pulls; as root: %s pull %[1]s", o.Image, e.name)}
	}
	return &agent.Unvalidated{Why: err.Error()}
}
