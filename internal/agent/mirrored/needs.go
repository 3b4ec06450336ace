package mirrored

import (
	"context"
	"fmt"
	"os"

	"srr/internal/agent"
	"srr/internal/mirror/nbd"
)

// Needs implements agent.Preflighter. Whether the replica is up to date is part of the ranking.
func (a *Agent) Needs() []agent.Need {
	s := a.spec
	needs := []agent.Need{agent.NeedOf("replica "+s.Device, s.Device, a.validateReplica)}
	if s.Socket == "" {
		needs = append(needs, agent.NeedOf("nbd driver", "", validateNBD))
	}
	if place := s.Mount + s.Socket; place != "" {
		needs = append(needs, agent.NeedOf("path "+place, place, func(context.Context) error {
			return s.Use().CheckPlace()
		}))
	}
	return needs
}

// MountPoint implements agent.Mounter.
func (a *Agent) MountPoint() string { return a.spec.Mount }

func validateNBD(ctx context.Context) error {
	if err := nbd.Loadable(ctx); err != nil {
		return fmt.Errorf("the kernel has no usable nbd driver; %w", err)
	}
	return nil
}

// validateReplica does not open the device, which srrd's unit forbids.
func (a *Agent) validateReplica(context.Context) error {
	if _, err := os.Stat(a.spec.Device); err != nil {
		return fmt.Errorf("the replica device is missing: %w", err)
	}
	return nil
}
