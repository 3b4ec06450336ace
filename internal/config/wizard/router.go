package wizard

import (
	"context"
	"encoding/json"
	"maps"
	"net"
	"net/netip"
	"slices"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/doctor/frrcheck"
	"srr/internal/frr/vty"
)

// showTimeout bounds a query of FRR.
const showTimeout = 3 * time.Second

// router implements Router through FRR's vty sockets.
type router struct {
	v *vty.Client
}

// FindRouter returns this host's ospfd, whose vty socket is in dir; nil if there is none.
func FindRouter(ctx context.Context, dir string) Router {
	r := &router{v: vty.New(vty.Options{RunDir: dir})}
	if _, err := r.v.Show(ctx, vty.OSPFd, "show ip ospf"); err != nil {
		return nil
	}
	return r
}

func (r *router) show(command string, v any) error {
	ctx, cancel := context.WithTimeout(context.Background(), showTimeout)
	defer cancel()
	b, err := r.v.Show(ctx, vty.OSPFd, command)
	if err != nil {
		return err
	}
	return json.Unmarshal(b, v)
}

type ospfSummary struct {
	RouterID string                     `json:"routerId"`
	Areas    map[string]json.RawMessage `json:"areas"`
}

// RouterID returns ospfd's router ID, and whether it is configured explicitly.
func (r *router) RouterID() (id routerid.ID, fixed bool, err error) {
	var s ospfSummary
	if err := r.show("show ip ospf json", &s); err != nil {
		return 0, false, err
	}
	ctx, cancel := context.WithTimeout(context.Background(), showTimeout)
	defer cancel()
	var configured []string
	for _, daemon := range []string{vty.OSPFd, vty.Zebra} {
		if text, err := r.v.Show(ctx, daemon, "show running-config"); err == nil {
			configured = append(configured, string(text))
		}
	}
	id, err = routerid.Parse(s.RouterID)
	return id, frrcheck.FixedRouterID(s.RouterID, configured...), err
}

// Areas returns the areas that ospfd is attached to.
func (r *router) Areas() ([]string, error) {
	var s ospfSummary
	err := r.show("show ip ospf json", &s)
	return slices.Sorted(maps.Keys(s.Areas)), err
}

// Interfaces returns the interfaces on which OSPF runs.
func (r *router) Interfaces() ([]string, error) {
	var s struct {
		Interfaces map[string]struct {
			Enabled bool `json:"ospfEnabled"`
		} `json:"interfaces"`
	}
	if err := r.show("show ip ospf interface json", &s); err != nil {
		return nil, err
	}
	var names []string
	for _, name := range slices.Sorted(maps.Keys(s.Interfaces)) {
		if s.Interfaces[name].Enabled {
			names = append(names, name)
		}
	}
	return names, nil
}

// APIOpen connects to the OSPF API and closes again.
func (r *router) APIOpen(api netip.AddrPort) error {
	c, err := net.DialTimeout("tcp", api.String(), time.Second)
	if err != nil {
		return err
	}
	return c.Close()
}
