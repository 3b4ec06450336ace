package node

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/medium"
	"srr/internal/node/membership"
	"srr/internal/service"
)

// Saved is one entry of the persistent state. The kind of its key determines which fields are used.
type Saved struct {
	SavedNode // key "node"

	// key "instance/NAME", with Strict if its unit is
	State service.State `json:"state,omitempty"`
	Boot  medium.BootID `json:"boot,omitzero"` // in which State was entered
	// ReadyAt is when the program first passed its check, on the clock of that boot.
	ReadyAt time.Duration `json:"readyAt,omitempty"`
	// StopsHung means that a recovery is waiting for the end of a hung program.
	StopsHung bool `json:"stopsHung,omitempty"`
	// HadRoute means that the holder has had a default route, for IPv4 and IPv6.
	HadRoute [2]bool `json:"hadRoute,omitzero"`
	SavedRequests
	SavedFailure
	Release service.Release `json:"release,omitempty"`
	Scope   service.Scope   `json:"scope,omitzero"`
	Digest  [8]byte         `json:"digest,omitzero"`

	// key "unit/KIND/NAME"; Node and Boot have last asked to be fenced for it
	Claim        uint64               `json:"claim,omitempty"`
	HighestClaim uint64               `json:"highestClaim,omitempty"`
	Intent       medium.Intent        `json:"intent,omitzero"`
	Spent        medium.IntentVersion `json:"spent,omitzero"`
	Uneven       medium.IntentVersion `json:"uneven,omitzero"`
	Unit         service.Unit         `json:"unit,omitzero"`

	// key "member/NAME/ROUTER-ID"; Boot is that of Version
	Service   string         `json:"service,omitempty"`
	Node      routerid.ID    `json:"node,omitempty"`
	DeadAfter time.Duration  `json:"deadAfter,omitempty"`
	Version   medium.Version `json:"version,omitzero"`
	Held      bool           `json:"held,omitempty"`
	Exited    bool           `json:"exited,omitempty"`
	SavedMode

	// key "confirmed/NAME/ROUTER-ID"
	Confirmed medium.Confirmation `json:"confirmed,omitzero"`

	// key "partition/ROUTER-ID"; Node is beyond it
	Partition SavedPartition `json:"partition,omitzero"`
}

// SavedNode is the persistent state of the node itself.
type SavedNode struct {
	Incarnation uint64           `json:"incarnation,omitempty"`
	Flags       medium.NodeFlags `json:"flags,omitempty"` // drained, maintenance
}

// SavedPartition is the persistent form of a membership.Partition.
type SavedPartition struct {
	Side     medium.Side `json:"side"`
	Routers  int         `json:"routers"`
	Networks int         `json:"networks"`
}

// SavedRequests are the operators' requests for an instance.
type SavedRequests struct {
	Disabled bool         `json:"disabled,omitempty"` // it will be disabled once it has stopped
	Paused   medium.Pause `json:"paused,omitempty"`
}

// SavedMode is how a service excludes the instances of other nodes.
type SavedMode struct {
	Strict  bool `json:"strict,omitempty"`
	Anycast bool `json:"anycast,omitempty"`
}

// SavedFailure is the persistent form of an instance's last failure.
type SavedFailure struct {
	Failure  medium.Failure `json:"failure,omitzero"`
	FailedAt time.Time      `json:"failedAt,omitzero"`
	HeldOff  bool           `json:"heldOff,omitempty"`
	Unclean  string         `json:"unclean,omitempty"` // see cleanup.unconfirmed
}

const nodeKey = "node"

func instanceKey(name string) string { return "instance/" + name }

// agentKey is the key of an entry that holds only a Digest; see Agents.
func agentKey(name string) string { return "agent/" + name }

func unitKey(u service.Unit) string {
	if u.Group {
		return "unit/group/" + u.Name
	}
	return "unit/service/" + u.Name
}

func memberKey(name string, id routerid.ID) string { return "member/" + name + "/" + id.String() }

func confirmedKey(name string, id routerid.ID) string { return "confirmed/" + name + "/" + id.String() }

func partitionKey(id routerid.ID) string { return "partition/" + id.String() }

// store holds the persistent state, by key.
type store struct {
	entries map[string]*stored
	changed []*stored // since TakeSaves
}

// stored is one entry. A deleted one remains until TakeSaves has returned the deletion.
type stored struct {
	key             string
	value           Saved
	exists, changed bool
}

func (s *store) entry(key string) *stored {
	e := s.entries[key]
	if e == nil {
		e = &stored{key: key}
		s.entries[key] = e
	}
	return e
}

func (s *store) get(key string) (Saved, bool) {
	if e := s.entries[key]; e != nil {
		return e.value, e.exists
	}
	return Saved{}, false
}

func (s *store) save(key string, v Saved) {
	if e := s.entry(key); !e.exists || e.value != v {
		e.value, e.exists = v, true
		s.note(e)
	}
}

// forget deletes an entry.
func (s *store) forget(key string) {
	e := s.entry(key)
	e.value, e.exists = Saved{}, false
	s.note(e)
}

func (s *store) note(e *stored) {
	if !e.changed {
		e.changed, s.changed = true, append(s.changed, e)
	}
}

// TakeSaves returns the entries that changed since the last call. They replace
// older entries of the same key; the zero value deletes one.
func (n *Node) TakeSaves() map[string]Saved {
	s := &n.store
	if len(s.changed) == 0 {
		return nil
	}
	out := make(map[string]Saved, len(s.changed))
	for _, e := range s.changed {
		out[e.key], e.changed = e.value, false
		if !e.exists {
			delete(s.entries, e.key)
		}
	}
	s.changed = nil
	return out
}

func savedNode(incarnation uint64, f medium.NodeFlags) Saved {
	return Saved{SavedNode: SavedNode{incarnation, f & (medium.Drained | medium.DrainHard | medium.Maintenance)}}
}

func (n *Node) saveNode() {
	n.store.save(nodeKey, savedNode(n.flood.incarnation, n.admin.flags))
}

func (n *Node) saveInstance(i *instance) {
	state := i.state
	if i.restart.saved.isUnadoptable {
		state = service.Starting
	}
	saved := Saved{
		State: state, Boot: n.opt.Boot, SavedRequests: SavedRequests{Disabled: i.want.disabled, Paused: i.paused},
		Unit: i.spec.Unit(), SavedMode: SavedMode{Strict: i.unit.Strict}, DeadAfter: n.guarantee(i), Release: i.spec.Release, Scope: i.spec.Scope, Digest: i.spec.Digest,
		SavedFailure: SavedFailure{i.failure.Failure, n.wallOf(i.failure.at, i.failure.Count > 0), i.failure.heldOff, i.cleanup.unconfirmed},
	}
	if state == service.Started { // for its adoption
		saved.ReadyAt = i.check.readyAt
		saved.StopsHung = i.restart.saved.stopsHung || i.check.inheritsHang
		saved.HadRoute = i.address.hadRoute
	}
	n.store.save(instanceKey(i.spec.Name), saved)
}

// wallOf converts boot time, which does not survive a reboot, to wall time for the state file.
func (n *Node) wallOf(at time.Duration, set bool) time.Time {
	if !set {
		return time.Time{}
	}
	return n.now.Wall.Add(at - n.now.Boot).UTC().Truncate(time.Second)
}

func (n *Node) saveUnit(u *unit) {
	n.store.save(unitKey(u.Key), Saved{
		Unit: u.Key, Claim: u.claim, HighestClaim: u.highestClaim, Intent: u.intent, Spent: u.spent, Uneven: u.uneven,
		Node: u.fencing.last.node, Boot: u.fencing.last.boot,
	})
}

// savePartition lets the next srrd keep the metrics and claims of a partition, whose beginning it has not seen.
func (n *Node) savePartition(id routerid.ID) {
	if verdict := n.peers.Partition(id); verdict.Side != medium.NoPartition {
		n.store.save(partitionKey(id), Saved{Node: id, Partition: SavedPartition(verdict)})
	} else {
		n.store.forget(partitionKey(id))
	}
}

func savedMember(m membership.Member) Saved {
	return Saved{
		Service: m.Service, Node: m.Node, DeadAfter: m.DeadAfter, Held: m.Held, Exited: m.Exited,
		Version: m.Version, Boot: m.Boot, SavedMode: SavedMode{m.Strict, m.Anycast},
	}
}

func (s *Saved) member() membership.Member {
	return membership.Member{
		Service: s.Service, Node: s.Node, DeadAfter: s.DeadAfter, Held: s.Held, Exited: s.Exited,
		Version: s.Version, Boot: s.Boot, Strict: s.Strict, Anycast: s.Anycast,
	}
}

// SavedState is a node's persistent state as reconstructed from its records. The simulator uses it to continue from a
// real cluster.
type SavedState map[string]Saved

// Node adds the node's own entry.
func (p SavedState) Node(incarnation uint64, f medium.NodeFlags) {
	p[nodeKey] = savedNode(incarnation, f)
}

// Instance adds the entry of an instance.
func (p SavedState) Instance(name string, s Saved) { p[instanceKey(name)] = s }

// Unit adds the entry of a unit.
func (p SavedState) Unit(u service.Unit, s Saved) {
	s.Unit = u
	p[unitKey(u)] = s
}

// Member adds the entry of another node's instance.
func (p SavedState) Member(name string, id routerid.ID, s Saved) {
	s.Service, s.Node = name, id
	p[memberKey(name, id)] = s
}

// Encode converts the result of TakeSaves to its disk format. A nil value deletes its key. The simulator uses Encode
// and Decode like srrd, and so detects values that do not round-trip.
func Encode(saves map[string]Saved) map[string]json.RawMessage {
	values := make(map[string]json.RawMessage, len(saves))
	for key, s := range saves {
		if s == (Saved{}) {
			values[key] = nil
			continue
		}
		b, err := json.Marshal(s)
		if err != nil {
			panic("node: marshal saved value: " + err.Error())
		}
		values[key] = b
	}
	return values
}

// Decode reads what Encode wrote. A value that cannot be read is left out, and reported.
func Decode(values map[string]json.RawMessage) (map[string]Saved, error) {
	saved := make(map[string]Saved, len(values))
	var errs []error
	for _, key := range slices.Sorted(maps.Keys(values)) {
		var s Saved
		if err := json.Unmarshal(values[key], &s); err != nil {
			errs = append(errs, fmt.Errorf("read saved %s: %w", key, err))
			continue
		}
		saved[key] = s
	}
	return saved, errors.Join(errs...)
}
