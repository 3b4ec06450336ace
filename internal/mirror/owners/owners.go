// Package owners looks up the users and groups that own the files of a disk.
package owners

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os/exec"
	"slices"
	"strconv"
	"strings"

	"srr/internal/api"
)

// Max limits the users, and the groups, of a lookup.
const Max = 500

// Local returns the IDs that the same names have on this host.
func Local(ctx context.Context, o api.Owners) (api.Owners, error) {
	return LookUp(ctx, slices.Collect(maps.Keys(o.Users)), slices.Collect(maps.Keys(o.Groups)))
}

// LookUp takes names or numbers, and omits those that are unknown.
func LookUp(ctx context.Context, users, groups []string) (o api.Owners, err error) {
	o.Users, err = getent(ctx, "passwd", users)
	if err == nil {
		o.Groups, err = getent(ctx, "group", groups)
	}
	return o, err
}

// getent returns IDs by name. Unlike os/user in a static program, it also knows the accounts of a directory service.
func getent(ctx context.Context, database string, keys []string) (map[string]uint32, error) {
	ids := map[string]uint32{}
	if len(keys) == 0 {
		return ids, nil
	}
	args := append([]string{"--", database}, keys[:min(len(keys), Max)]...)
	out, err := exec.CommandContext(ctx, "getent", args...).Output()
	exit, exited := errors.AsType[*exec.ExitError](err)
	someAreUnknown := exited && exit.ExitCode() == 2
	if err != nil && !someAreUnknown {
		return nil, fmt.Errorf("look up the owners with getent %s: %w", database, err)
	}
	for line := range strings.Lines(string(out)) {
		fields := strings.Split(line, ":")
		if len(fields) < 3 {
			continue
		}
		if id, err := strconv.ParseUint(fields[2], 10, 32); err == nil {
			ids[fields[0]] = uint32(id)
		}
	}
	return ids, nil
}
