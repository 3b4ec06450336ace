package selection

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"

	"srr/internal/base/routerid"
	"srr/internal/service"
)

// A node that never ran a unit, or has lost it to another one since, says a lot in place of
// a claim. Among equal nodes the highest claim takes over, so the units of a dead node are
// spread over the others. It is a number like any other claim: versions that draw none rank
// alike. Whoever ran the unit last claims more than any lot, and comes first.
const (
	lowestLot = 1000
	lots      = 1000
	// FirstClaim is the lowest claim of a node that runs a unit.
	FirstClaim = lowestLot + lots
)

// IsLot reports whether a claim is a lot.
func IsLot(claim uint64) bool { return lowestLot <= claim && claim < FirstClaim }

// Lot is what a node draws for a unit. It is another one after each claim that it has lost.
func Lot(u service.Unit, id routerid.ID, lost uint64) uint64 {
	sum := sha256.Sum256(fmt.Appendf(nil, "%s of %s after %d", u, id, lost))
	return lowestLot + binary.BigEndian.Uint64(sum[:])%lots
}
