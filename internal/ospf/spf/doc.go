// Package spf computes routes from a link-state database: shortest paths within
// each area (RFC 2328, section 16.1), then inter-area routes and AS boundary
// routers (16.2), then external destinations (16.4; RFC 3101, section 2.5 for
// those of not-so-stubby areas).
//
// Reachability lists the reachable routers. The medium needs it, because a routing
// daemon's API reports only the attached areas. Table.Lookup returns a router's route
// to an address. Trace returns the path of a packet, for the map and `srrctl`.
//
// Any router can be the root, but the result is limited by the database, which
// holds only the areas of the router that it was read from. LSAs of age MaxAge
// do not count. Not computed: virtual links (16.3), metrics per type of service
// and the discard routes of address ranges, which are configuration that the
// database does not show. A router link of metric 65,535 is a last resort like
// any high cost (RFC 6987).
//
// The package is pure. Topology is an immutable index over the database at one
// instant, so that several roots can be computed over it, by several goroutines.
package spf
