package lan

import "strconv"

// quietSettings are the effective settings of an interface with which Linux neither answers ARP requests for an address
// with host scope, nor sends any from it; see TestLabEarlyAddressOnTheWire.
var quietSettings = map[string]int{"arp_ignore": 3, "arp_announce": 2}

// quietLoopback are those of lo. With route_localnet, Linux treats the host scope of its addresses like link scope.
var quietLoopback = map[string]int{"route_localnet": 0}

// keepsQuiet reports whether an early address stays unknown to the LAN of an interface.
func (h *host) keepsQuiet(name string) bool {
	quiet, known := h.quiet[name]
	if !known {
		quiet = hasSettings(h.sysctls, name, quietSettings) && hasSettings(h.sysctls, "lo", quietLoopback)
		h.quiet[name] = quiet
	}
	return quiet
}

// hasSettings follows the kernel, which uses the higher of the values for the interface and for all.
func hasSettings(k Sysctls, name string, settings map[string]int) bool {
	for key, want := range settings {
		own, ownErr := strconv.Atoi(k.Setting("ipv4", name, key))
		all, allErr := strconv.Atoi(k.Setting("ipv4", "all", key))
		if ownErr != nil || allErr != nil || max(own, all) != want {
			return false
		}
	}
	return true
}
