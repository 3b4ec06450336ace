package api

import (
	"slices"
	"strings"
	"time"
)

// Quorum describes the voters for strict services, as the responding node sees them.
type Quorum struct {
	Node string `json:"node"`
	// Witness: the node votes, and does nothing else.
	Witness bool `json:"witness"`
	// Set counts the sets of voters, each of which has decided on the next one. 0: none was
	// founded yet, and the voters are those of the node's file.
	Set    uint64  `json:"set"`
	Voters []Voter `json:"voters"`
	// Reached: a majority of them answers the node. Without one no strict service runs there for
	// longer than its lease.
	Reached bool `json:"reached"`
	// Loss says what the loss of voters would stop.
	Loss string `json:"loss,omitempty"`
	// Differs is where the node's file names other voters; they do not count.
	Differs []string `json:"differs,omitempty"`
	// Changing is what a change of the voters that was begun on this node waits for.
	Changing string `json:"changing,omitempty"`
	// LeaseSeconds is how long a lease lasts that this node takes.
	LeaseSeconds float64 `json:"lease_seconds,omitempty"`
	Leases       []Lease `json:"leases,omitempty"` // of strict services and groups, by name
	// Alarms are those of a witness, which has no other status. A server has them in its snapshot.
	Alarms []Alarm `json:"alarms,omitempty"`
}

// Voter is one of them.
type Voter struct {
	Name    string `json:"name"`
	Address string `json:"address"`
	Self    bool   `json:"self,omitempty"`
	// Fault is why it does not count; missing: it votes.
	Fault string    `json:"fault,omitempty"`
	Since time.Time `json:"since,omitzero"` // since when that is so; missing: since srrd asks it
	// RoundTripSeconds is how long its answer took, with a new connection if a witness asks;
	// missing: there is none.
	RoundTripSeconds float64 `json:"round_trip_seconds,omitempty"`
	// Stops are the strict services and groups that stop if this voter is lost as well.
	Stops []string `json:"stops,omitempty"`
	// Unwritable: the fault is that it cannot write. It answers and renews leases, but grants no new one.
	Unwritable bool `json:"unwritable,omitempty"`
}

// NoteWriteFault makes it the fault of a voter that answers, unless it is empty.
func (v *Voter) NoteWriteFault(fault string) {
	if fault != "" {
		v.Fault, v.Unwritable = "cannot write: "+fault, true
	}
}

// Lease is the right to run a strict service, or all of a group.
type Lease struct {
	Unit string `json:"unit"`
	// Holder is the node that has it; missing: none, or it is not known here.
	Holder string `json:"holder,omitempty"`
	// Until is when it ends unless it is renewed. Only the holder knows, and who waits for it.
	Until time.Time `json:"until,omitzero"`
	// Waits is what the answering node waits for that is to start it.
	Waits string `json:"waits,omitempty"`
}

// Strict reports whether a service runs only with a lease: its own, or that of its group.
func (s *Snapshot) Strict(name string) bool {
	for i := range s.Services {
		if s.Services[i].Name == name {
			return s.LeaseOf(&s.Services[i]) != nil
		}
	}
	return false
}

// Strict reports whether the service is strict on any node. Unlike Snapshot.Strict, it also answers on a
// node that has no voters configured.
func (s *Service) Strict() bool {
	return slices.ContainsFunc(s.Instances, func(i Instance) bool { return i.Has(FlagStrict) })
}

// IsWitness reports whether a voter is none of the cluster's nodes.
func (s *Snapshot) IsWitness(v *Voter) bool { return s.NodeNamed(v.Name) == nil }

// LeaseOf is that of the unit of a service; nil: it is not strict.
func (s *Snapshot) LeaseOf(svc *Service) *Lease {
	if s.Quorum == nil {
		return nil
	}
	key := svc.Unit()
	word := (&Unit{Name: key.Name, Group: key.Group}).Word()
	if i := slices.IndexFunc(s.Quorum.Leases, func(l Lease) bool { return l.Unit == word }); i >= 0 {
		return &s.Quorum.Leases[i]
	}
	return nil
}

// Responding counts the voters that renew leases, whether or not they can write.
func (q *Quorum) Responding() (n int) {
	for i := range q.Voters {
		if v := &q.Voters[i]; v.Fault == "" || v.Unwritable {
			n++
		}
	}
	return n
}

// Healthy counts the voters without a fault.
func (q *Quorum) Healthy() (n int) {
	for i := range q.Voters {
		if q.Voters[i].Fault == "" {
			n++
		}
	}
	return n
}

// VoterChange asks for other voters. Each is NODE, if it votes already or the node's file has its
// address, or NODE=ADDRESS.
type VoterChange struct {
	// Voters are all that are to vote from now on.
	Voters []string `json:"voters,omitempty"`
	// Old leaves and New takes its place; the same node if it has lost what it promised.
	Old string `json:"old,omitempty"`
	New string `json:"new,omitempty"`
	// Recover: a majority of the present voters is lost for ever and cannot agree. Without Voters, the
	// answering node votes alone.
	Recover bool `json:"recover,omitempty"`
	// Confirmed is the phrase with which such a change was refused at first: who is lost.
	Confirmed string `json:"confirmed,omitempty"`
	// LongestLeaseSeconds is the longest quorum.lease in the files of all nodes, lost ones included.
	// Nothing strict starts before such a lease must have ended. Missing: 300, the longest there is.
	LongestLeaseSeconds float64 `json:"longest_lease_seconds,omitempty"`
	// OnBehalf is who asked the local user, for example SUDO_USER. It is only
	// recorded, and grants nothing.
	OnBehalf string `json:"on_behalf,omitempty"`
}

// CommandLine are those of srrctl.
func (c *VoterChange) CommandLine() string {
	switch voters := Truncate(strings.Join(c.Voters, " "), MaxAuditText); {
	case c.Recover:
		return strings.TrimSpace("quorum recover " + voters)
	case c.Old != "":
		return "quorum replace " + Truncate(c.Old, MaxReason) + " " + Truncate(c.New, MaxReason)
	default:
		return "quorum set " + voters
	}
}
