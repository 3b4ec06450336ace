package selection

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"

	"srr/internal/base/routerid"
	"srr/internal/service"
)

// A node that never ran a unit, or has lost it to another node, publishes a lot, a pseudorandom tie-breaker, as its
// claim. Among equal nodes the highest claim takes over, so a dead node's units are spread over the others. A lot is
// an ordinary claim number, so versions without lots compute the same ranking. The node that last ran the unit has a
// claim above all lots, and ranks first.
const (
	lowestLot = 1000
	lots      = 1000
	// FirstClaim is the lowest claim of a node that runs a unit.
	FirstClaim = lowestLot + lots
)

// IsLot reports whether a claim is a lot.
func IsLot(claim uint64) bool { return lowestLot <= claim && claim < FirstClaim }

// Lot returns a node's lot for a unit. It changes with each claim that the node loses.
func Lot(u service.Unit, id routerid.ID, lost uint64) uint64 {
	sum := sha256.Sum256(fmt.Appendf(nil, "%s of %s after %d", u, id, lost))
	return lowestLot + binary.BigEndian.Uint64(sum[:])%lots
}
