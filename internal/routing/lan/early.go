package lan

import "strconv"

// quietSettings are the effective settings with which Linux neither answers ARP requests for an address with host scope,
// nor sends any from it. TestLabEarlyAddressOnTheWire shows what other values do.
var quietSettings = map[string]int{
	"arp_ignore":     3, // 1 and 2 answer for each address of the interface
	"arp_announce":   2,
	"arp_notify":     0, // 1 announces each address when the link comes up, or changes its MAC address
	"route_localnet": 0, // 1 treats host scope like link scope
}

// keepsQuiet reports whether an early address on an interface stays unknown to its LAN.
func (h *host) keepsQuiet(name string) bool {
	quiet, known := h.quiet[name]
	if !known {
		quiet = hasQuietSettings(h.sysctls, name)
		h.quiet[name] = quiet
	}
	return quiet
}

// hasQuietSettings follows the kernel, which uses the higher of the values for the interface and for all.
func hasQuietSettings(k Sysctls, name string) bool {
	for key, want := range quietSettings {
		own, ownErr := strconv.Atoi(k.Setting("ipv4", name, key))
		all, allErr := strconv.Atoi(k.Setting("ipv4", "all", key))
		if ownErr != nil || allErr != nil || max(own, all) != want {
			return false
		}
	}
	return true
}
