package history

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"srr/internal/base/routerid"
)

// MaxServers is the limit of the peer protocol.
const MaxServers = 32

// Trust is the part of the shared state that is not configuration. A rollback never changes it.
type Trust struct {
	Members   []Member  `json:"members"` // sorted by name
	Voters    []string  `json:"voters,omitempty"`
	Storage   Storage   `json:"storage,omitzero"` // zero: there is none
	Authority Authority `json:"authority"`
	// Steps remain to be done for a change of the members, in this order. Any server resumes them.
	Steps []Step `json:"steps,omitempty"`
	// Down are the servers that the operator has declared to be off when the steps were planned.
	Down []string `json:"down,omitempty"`
	// Dissolved: the cluster has shrunk below three members, and each of them discards its votes.
	Dissolved bool `json:"dissolved,omitempty"`
}

// Storage is a storage witness. It votes with the two servers in Trust.Voters, but it is no member.
type Storage struct {
	Name   string `json:"name"`
	Device string `json:"device"`
}

// HasStorage reports whether a storage witness votes.
func (t *Trust) HasStorage() bool { return t.Storage != Storage{} }

// Member is a server or a witness. Without keys it is a vacancy, which a host fills by redeeming a token.
type Member struct {
	Name      string         `json:"name"`
	RouterID  routerid.ID    `json:"router_id,omitzero"` // 0: a witness
	Peer      netip.AddrPort `json:"peer,omitzero"`      // a witness has none
	Vote      netip.AddrPort `json:"vote"`
	Links     []netip.Addr   `json:"links,omitempty"`      // its further addresses, with the same ports
	TLSKey    []byte         `json:"tls_key,omitempty"`    // PKIX
	RecordKey []byte         `json:"record_key,omitempty"` // Ed25519; a witness has none
	// Invitation identifies the only token that may fill the vacancy. If it is empty, any token for the name may.
	Invitation string `json:"invitation,omitempty"`
	// Renumbered: its router ID does not follow from its address, and the voter set may have a former address of it.
	Renumbered bool `json:"renumbered,omitempty"`
	// Former is its address before that. It listens there until it has received the revision that moves it.
	Former netip.Addr `json:"former,omitzero"`
}

// Witness reports whether the member only votes.
func (m *Member) Witness() bool { return m.RouterID == 0 }

// Vacant reports whether no host has joined as this member.
func (m *Member) Vacant() bool { return len(m.TLSKey) == 0 }

// Address is where the member replicates the history.
func (m *Member) Address() netip.AddrPort {
	if m.Witness() {
		return m.Vote
	}
	return m.Peer
}

// Addresses returns all addresses of a member that has redundant links, and otherwise nil.
func (m *Member) Addresses() []netip.Addr {
	if len(m.Links) == 0 {
		return nil
	}
	return append([]netip.Addr{m.Address().Addr()}, m.Links...)
}

// Authority is the CA for users, consoles and browsers. Members are authenticated by their keys.
type Authority struct {
	Generation uint64   `json:"generation"` // rises with each change; among branches the highest is in force
	Issuer     []byte   `json:"issuer"`     // DER
	Accepted   [][]byte `json:"accepted"`   // the issuer, and during a rotation its predecessors
}

func (a *Authority) newerThan(o *Authority) bool {
	return a.Generation > o.Generation || a.Generation == o.Generation && bytes.Compare(a.Issuer, o.Issuer) > 0
}

// Step is one remaining action of a change of the members. Package daemon/shared defines the kinds.
type Step struct {
	Kind    string `json:"kind"`
	Node    string `json:"node,omitempty"`
	Other   string `json:"other,omitempty"` // a second node
	Service string `json:"service,omitempty"`
}

// Member returns the member of that name; nil if there is none.
func (t *Trust) Member(name string) *Member {
	if i := slices.IndexFunc(t.Members, func(m Member) bool { return m.Name == name }); i >= 0 {
		return &t.Members[i]
	}
	return nil
}

// Servers names the servers that have joined. A commit needs a majority of them.
func (t *Trust) Servers() (names []string) {
	for i := range t.Members {
		if m := &t.Members[i]; !m.Witness() && !m.Vacant() {
			names = append(names, m.Name)
		}
	}
	return names
}

// Clone returns a copy whose lists may be changed. Keys and certificates are shared, and immutable.
func (t *Trust) Clone() *Trust {
	c := *t
	c.Members, c.Voters, c.Steps, c.Down = slices.Clone(t.Members), slices.Clone(t.Voters), slices.Clone(t.Steps), slices.Clone(t.Down)
	c.Authority.Accepted = slices.Clone(t.Authority.Accepted)
	return &c
}

// Check reports what would make a trust unusable.
func (t *Trust) Check() error {
	owner, servers := map[string]string{}, 0
	for i := range t.Members {
		m := &t.Members[i]
		switch {
		case m.Name == "" || i > 0 && m.Name <= t.Members[i-1].Name:
			return fmt.Errorf("the member %q is listed twice, out of order, or has no name", m.Name)
		case !m.Address().IsValid() || !m.Vote.IsValid():
			return fmt.Errorf("%s has no address", m.Name)
		}
		unique := map[string]string{"address": m.Vote.String(), "key": string(m.TLSKey), "record key": string(m.RecordKey)}
		if !m.Witness() {
			servers++
			unique["address "], unique["router ID"] = m.Peer.Addr().String(), m.RouterID.String()
		}
		for _, kind := range slices.Sorted(maps.Keys(unique)) {
			if other := owner[kind+unique[kind]]; other != "" && unique[kind] != "" {
				return fmt.Errorf("%s and %s have the same %s", other, m.Name, bytes.TrimSpace([]byte(kind)))
			}
			owner[kind+unique[kind]] = m.Name
		}
	}
	switch {
	case len(t.Servers()) == 0:
		return errors.New("the cluster would have no server")
	case servers > MaxServers:
		return fmt.Errorf("%d servers: the limit is %d", servers, MaxServers)
	}
	return nil
}
