package keepalived

import (
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"srr/internal/config/sketch"
)

// route is an entry of virtual_routes.
type route struct {
	Place
	to            netip.Prefix
	via, src      netip.Addr
	device        string
	metric, table uint64
}

const (
	mainTable = 254
	byHooks   = "it is no longer set: add and delete it in hooks for master and backup"
)

func (n *node) virtualRoutes(i *instance, list *Statement) {
	for _, s := range n.entries(list) {
		if r, why := parseRoute(s); why != "" {
			n.Add(LeftOut, s.Place, "the route %s, so %s", why, byHooks)
		} else if !slices.ContainsFunc(i.routes, func(o route) bool { return o.String() == r.String() }) {
			i.routes = append(i.routes, r)
		}
	}
}

// parseRoute parses an entry, or returns why it cannot be imported completely: a partial route may misroute packets.
func parseRoute(s *Statement) (r route, why string) {
	r.Place = s.Place
	destination := ""
	for w := 0; w < len(s.Words); w++ {
		switch word := s.Words[w]; {
		case word == "to" || word == "no_track" || word == "unicast" || word == "inet" || word == "inet6":
		case routeOption.MatchString(word):
			w++
			if s.word(w) == "inet" || s.word(w) == "inet6" {
				w++
			}
			if !r.set(word, s.word(w)) {
				return r, "has a " + word + " that srrd does not accept"
			}
		case destination == "" && destinationWord.MatchString(word):
			destination = word
		default:
			return r, "has a type or an option that srrd does not have"
		}
	}
	r.to, _ = prefix(destination)
	switch {
	case destination == "default6" || destination == "default" && (r.via.Is6() || r.src.Is6()):
		r.to = netip.PrefixFrom(netip.IPv6Unspecified(), 0)
	case destination == "default":
		r.to = netip.PrefixFrom(netip.IPv4Unspecified(), 0)
	}
	return r, r.unusable()
}

var (
	routeOption     = whole(`via|gw|src|dev|oif|metric|priority|preference|table|scope|proto|protocol`)
	destinationWord = whole(`default6?|[0-9a-fA-F]*[.:][0-9a-fA-F.:/]*`)
)

func (r *route) set(option, value string) bool {
	var err error
	switch option {
	case "via", "gw":
		r.via, err = netip.ParseAddr(value)
	case "src":
		p, ok := prefix(value)
		r.src = p.Addr()
		return ok
	case "dev", "oif":
		r.device = value
		return deviceName.MatchString(value)
	case "metric", "priority", "preference":
		r.metric, err = strconv.ParseUint(value, 10, 31)
	case "table":
		r.table, err = strconv.ParseUint(strings.Replace(value, "main", "0", 1), 10, 31)
	case "scope": // It follows from whether there is a gateway.
		return value == "link" || value == "global" || value == "universe"
	}
	return err == nil
}

func (r *route) unusable() string {
	unfit := func(a netip.Addr) bool {
		return a.IsValid() && (a.Is4() != r.to.Addr().Is4() || !reachable(a) && !a.IsLinkLocalUnicast() || a.Zone() != "")
	}
	switch {
	case !r.to.IsValid() || r.to != r.to.Masked() || r.to.Addr().Is4In6():
		return "has no valid destination"
	case unfit(r.via) || unfit(r.src):
		return "has a gateway or a source that is not a unicast address of its family"
	case r.device == "" && (!r.via.IsValid() || r.via.IsLinkLocalUnicast()):
		return "names no interface"
	case r.table == mainTable+1:
		return "is in the local table"
	}
	return ""
}

// String formats the route for srr.yaml.
func (r route) String() string {
	text := "{to: " + sketch.Scalar(r.to.String())
	if r.via.IsValid() {
		text += ", via: " + sketch.Scalar(r.via.String())
	}
	if r.device != "" {
		text += ", dev: " + sketch.Scalar(r.device)
	}
	if r.src.IsValid() {
		text += ", src: " + sketch.Scalar(r.src.String())
	}
	if r.metric != 0 {
		text += fmt.Sprintf(", metric: %d", r.metric)
	}
	if r.table != 0 && r.table != mainTable {
		text += fmt.Sprintf(", table: %d", r.table)
	}
	return text + "}"
}
