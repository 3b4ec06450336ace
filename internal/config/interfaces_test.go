package config

import (
	"context"
	"slices"
	"strings"
	"testing"

	"srr/internal/agent/kinds"
)

// TestCreatedInterfaces: an interface may be missing only if the service or one of its dependencies creates it.
func TestCreatedInterfaces(t *testing.T) {
	inDir(t, head+`groups: {g: {}}
services:
  vlan: {group: g, ocf: "ocf:heartbeat:iface-vlan", parameters: {vlan_interface: absent0, vlan_id: 7}}
  mac: {group: g, depends-on: [vlan], ocf: "ocf:heartbeat:iface-macvlan", parameters: {device: absent0.7, name: absent1}}
  bridge: {group: g, ocf: "ocf:heartbeat:iface-bridge", parameters: {bridge_name: absent2}}
  script: {group: g, depends-on: [bridge], unit: link.service, creates-interface: absent3}
  stacked: {group: g, depends-on: [mac], addresses: [198.18.0.1@absent1]}
  indirect: {group: g, depends-on: [script], addresses: [198.18.0.2@absent2, 198.18.0.3@absent3]}
  own: {unit: own.service, creates-interface: absent4, addresses: [198.18.0.4@absent4]}
  no-parent: {group: g, depends-on: [vlan], addresses: [198.18.0.5@absent0.7]}
  typo: {group: g, depends-on: [script], addresses: [198.18.0.6@absent5]}
  unordered: {group: g, addresses: [198.18.0.7@absent3]}
`)
	c, err := Load(t.Context(), "srr.yaml", Source{Prober: prober(func(context.Context, kinds.Spec) error { return nil }), AtStart: true})
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, p := range c.Unvalidated {
		got = append(got, p.Message)
	}
	slices.Sort(got)
	want := []string{
		"this host has no Ethernet interface absent0, on which absent0.7 is created for 198.18.0.5: see ip link",
		"this host has no Ethernet interface absent3 for 198.18.0.7: see ip link",
		"this host has no Ethernet interface absent5 for 198.18.0.6: see ip link",
	}
	if !slices.Equal(got, want) {
		t.Errorf("problems:\n%s", strings.Join(got, "\n"))
	}
	if got := c.Warnings.Error(); strings.Count(got, "to depends-on") != 1 || !strings.Contains(got, "add script to depends-on") {
		t.Errorf("warnings: %s", got)
	}
	if s := c.Service("stacked"); !c.Address(s, s.Addresses[0]).LAN.Created.Is {
		t.Error("the announcer is not told that absent1 is created")
	}
}
