package fill

import (
	"context"
	"maps"
	"slices"
	"strconv"

	"srr/internal/api"
	"srr/internal/mirror/owners"
)

// Owners returns the owners of the files and the accounts in their ACLs, except for root and for IDs without a name.
// If there are too many, it returns those with the lowest IDs, which applications have.
func (s *Source) Owners(ctx context.Context) (found api.Owners, all bool, err error) {
	keys := func(ids map[uint32]bool) (keys []string) {
		for _, id := range slices.Sorted(maps.Keys(ids)) {
			if id != 0 {
				keys = append(keys, strconv.FormatUint(uint64(id), 10))
			}
		}
		return keys
	}
	users := keys(s.users)
	groups := keys(s.groups)
	found, err = owners.LookUp(ctx, users, groups)
	return found, max(len(users), len(groups)) <= owners.Max, err
}
