package api

import (
	"slices"
	"strings"
	"time"
)

// Quorum describes the voters for strict services, as the responding node sees them.
type Quorum struct {
	Node string `json:"node"`
	// Witness: the node only votes.
	Witness bool `json:"witness"`
	// Set numbers the voter configurations, each of which has decided on its successor. 0: the quorum has not formed
	// yet, and the voters are those of the node's configuration file.
	Set    uint64  `json:"set"`
	Voters []Voter `json:"voters"`
	// Reached: a majority of the voters responds to the node. Otherwise no strict service runs there beyond its lease.
	Reached bool `json:"reached"`
	// Alone is the server that has won the race on the storage witness, and is the only voter until its peer is back.
	Alone string `json:"alone,omitempty"`
	// OutbidBy is the silent server that has won that race, or may have. The responding node cannot continue without it.
	OutbidBy string `json:"outbid_by,omitempty"`
	// Loss describes the effect of losing voters.
	Loss string `json:"loss,omitempty"`
	// Differs lists the differences between the configuration file and the actual voters. The file has no effect.
	Differs []string `json:"differs,omitempty"`
	// Changing is the condition that a voter change begun on this node is waiting for.
	Changing string `json:"changing,omitempty"`
	// LeaseSeconds is the duration of the leases that this node acquires.
	LeaseSeconds float64 `json:"lease_seconds,omitempty"`
	Leases       []Lease `json:"leases,omitempty"` // of strict services and groups, by name
	// Watchdog is absent with watchdog: off.
	Watchdog *Watchdog `json:"watchdog,omitempty"`
	// Fencing lists the fence devices of the other nodes, by node.
	Fencing []FenceDevice `json:"fencing,omitempty"`
	// Alarms is set only by a witness, which has no snapshot. A server reports its alarms in its snapshot.
	Alarms []Alarm `json:"alarms,omitempty"`
	// Software is the version of srrd. Like Alarms, it is set only by a witness.
	Software string `json:"software,omitempty"`
}

// Voter is a member of the quorum.
type Voter struct {
	Name    string `json:"name"`
	Address string `json:"address"` // empty for a storage witness
	// Device is the path of a storage witness.
	Device string `json:"device,omitempty"`
	Self   bool   `json:"self,omitempty"`
	// Fault is the reason why the voter does not count; missing: it votes.
	Fault string    `json:"fault,omitempty"`
	Since time.Time `json:"since,omitzero"` // start of the current condition; missing: unchanged since srrd first contacted it
	// RoundTripSeconds is the response time, including connection setup if measured by a witness; missing: no response.
	RoundTripSeconds float64 `json:"round_trip_seconds,omitempty"`
	// Stops are the strict services and groups that stop if this voter is lost as well.
	Stops []string `json:"stops,omitempty"`
	// Unwritable: the fault is a write failure. The voter responds and renews leases, but grants no new one.
	Unwritable bool `json:"unwritable,omitempty"`
	// Unconfirmed: the fault of a storage witness is only that recent evidence from both servers is missing.
	Unconfirmed bool `json:"unconfirmed,omitempty"`
	// Rejoining: the fault is only that the server is left out while the other one continues alone. It responds.
	Rejoining bool `json:"rejoining,omitempty"`
}

// IsStorage reports whether the voter is a storage witness, and so no host.
func (v *Voter) IsStorage() bool { return v.Device != "" }

// Waiting reports whether the voter does not count although nothing is known to be wrong with it.
func (v *Voter) Waiting() bool { return v.Unconfirmed || v.Rejoining }

// Responds reports whether the voter responds, whether or not its vote counts.
func (v *Voter) Responds() bool { return v.Fault == "" || v.Unwritable || v.Waiting() }

// Storage returns the storage witness, or nil. q may be nil.
func (q *Quorum) Storage() *Voter {
	if q == nil {
		return nil
	}
	if i := slices.IndexFunc(q.Voters, func(v Voter) bool { return v.IsStorage() }); i >= 0 {
		return &q.Voters[i]
	}
	return nil
}

// Needed returns how many voters must count for a quorum.
func (q *Quorum) Needed() int {
	if q.Alone != "" {
		return 1
	}
	return len(q.Voters)/2 + 1
}

// Needs reports whether a voter counts, and the quorum would be lost without it.
func (q *Quorum) Needs(v *Voter) bool {
	switch {
	case v.Fault != "", v.IsStorage(), q.OutbidBy != "":
		return false
	case q.Alone != "":
		return v.Name == q.Alone
	}
	return q.Healthy() <= q.Needed()
}

// NoteWriteFault records the write fault of a responding voter. An empty fault is ignored.
func (v *Voter) NoteWriteFault(fault string) {
	if fault != "" {
		v.Fault, v.Unwritable = "cannot write: "+fault, true
	}
}

// Lease is the right to run a strict service or group.
type Lease struct {
	Unit string `json:"unit"`
	// Holder is the node that holds the lease; missing: none, or unknown to the responding node.
	Holder string `json:"holder,omitempty"`
	// Until is when the lease expires unless renewed. Only the holder and nodes waiting for the lease know it.
	Until time.Time `json:"until,omitzero"`
	// Waits is the condition that the responding node is waiting for before it can start the unit.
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
// It is false while an instance still runs under a definition that is not strict.
func (s *Service) Strict() bool {
	isStrict := func(i Instance) bool { return i.Has(FlagStrict) }
	lacksLease := func(i Instance) bool { return i.Runs() && !isStrict(i) }
	return slices.ContainsFunc(s.Instances, isStrict) && !slices.ContainsFunc(s.Instances, lacksLease)
}

// RequiresFencing reports whether any node takes the service only with a proof.
func (s *Snapshot) RequiresFencing(name string) bool {
	svc, err := s.FindService(name)
	return err == nil && slices.ContainsFunc(svc.Instances, func(i Instance) bool { return i.Evidence.RequiresFencing })
}

// IsWitness reports whether a voter is none of the cluster's nodes.
func (s *Snapshot) IsWitness(v *Voter) bool {
	if v.IsStorage() {
		return true
	}
	if s.Shared != nil { // A removed server keeps its seat until another member takes it.
		m := s.Shared.Member(v.Name)
		return m != nil && m.Witness
	}
	return s.NodeNamed(v.Name) == nil
}

// LeaseOf returns the lease of a service's unit, or nil if the unit is not strict.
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

// VoterChange requests a change of the voters. Each voter is NODE=ADDRESS, or NODE if it already votes or its address
// is in the configuration file.
type VoterChange struct {
	// Voters is the complete new list.
	Voters []string `json:"voters,omitempty"`
	// Old is replaced by New. Both name the same node if it has lost its voting state.
	Old string `json:"old,omitempty"`
	New string `json:"new,omitempty"`
	// Recover: a majority of the current voters is permanently lost and cannot agree. Without Voters, the responding
	// node becomes the only voter.
	Recover bool `json:"recover,omitempty"`
	// Confirmed repeats the phrase from the initial refusal of a recovery, which names the lost voters.
	Confirmed string `json:"confirmed,omitempty"`
	// LongestLeaseSeconds is the longest quorum.lease configured on any node, including lost ones. No strict service
	// starts until such a lease must have expired. Missing: 300, the maximum.
	LongestLeaseSeconds float64 `json:"longest_lease_seconds,omitempty"`
	// OnBehalf names the user behind the local account, for example SUDO_USER. It is only recorded and grants nothing.
	OnBehalf string `json:"on_behalf,omitempty"`
}

// CommandLine returns the change as srrctl arguments.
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
