package api

import (
	"context"
	"fmt"
	"net/http"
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
			return s.lease(&s.Services[i]) != nil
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
func (s *Snapshot) IsWitness(v *Voter) bool { return s.named(v.Name) == nil }

// lease is that of the unit of a service; nil: it is not strict.
func (s *Snapshot) lease(svc *Service) *Lease {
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

// endLease is what to do if the answering node waits for the lease of one that is off; empty: it
// does not.
func (s *Snapshot) endLease(svc *Service) remedy {
	l := s.lease(svc)
	if l == nil || l.Waits == "" || l.Holder == "" || l.Holder == s.Node {
		return remedy{}
	}
	return confirmStoppedAction(l.Holder, svc.Name).after("wait, or if " + l.Holder + " is powered off: ")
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

// AssessLoss says what the loss of each voter would stop.
func (q *Quorum) AssessLoss() {
	units := make([]string, len(q.Leases))
	for i := range q.Leases {
		units[i] = q.Leases[i].Unit
	}
	what := "strict services"
	if len(units) > 0 {
		what = strings.Join(units[:min(3, len(units))], ", ")
	}
	if more := len(units) - 3; more > 0 {
		what += fmt.Sprintf(" and %d more", more)
	}
	var there, gone, unwritable []string
	for i := range q.Voters {
		switch v := &q.Voters[i]; {
		case v.Fault == "":
			there = append(there, v.Name)
		case v.Unwritable:
			unwritable = append(unwritable, v.Name)
		default:
			gone = append(gone, v.Name)
		}
	}
	most := len(q.Voters)/2 + 1
	spare := len(there) - most
	for i := range q.Voters {
		if v := &q.Voters[i]; v.Fault == "" && spare <= 0 {
			v.Stops = units
		}
	}
	with := ""
	if len(gone) > 0 {
		with = "with " + either(gone, "and") + " gone, "
	}
	if len(unwritable) > 0 {
		with += "while " + either(unwritable, "and") + " cannot write, "
	}
	switch {
	case spare < 0 && q.Responding() >= most:
		q.Loss = with + what + " cannot start or fail over"
	case spare < 0:
		q.Loss = fmt.Sprintf("%d of %d must, so %s cannot run", most, len(q.Voters), what)
	case q.Set == 0:
		q.Loss = "the voters have not formed a quorum yet, so " + what + " cannot run"
	case spare == 0:
		q.Loss = with + "the loss of " + either(there, "or") + " stops " + what
	case spare == 1:
		q.Loss = with + "any one may fail"
	default:
		q.Loss = with + fmt.Sprintf("any %d may fail", spare)
	}
}

// either lists names with a word before the last one.
func either(names []string, word string) string {
	if n := len(names) - 1; n > 0 {
		return strings.Join(names[:n], ", ") + " " + word + " " + names[n]
	}
	return strings.Join(names, "")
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

// words are those of srrctl.
func (c *VoterChange) words() string {
	switch voters := Truncate(strings.Join(c.Voters, " "), maxWords); {
	case c.Recover:
		return strings.TrimSpace("quorum recover " + voters)
	case c.Old != "":
		return "quorum replace " + Truncate(c.Old, maxReason) + " " + Truncate(c.New, maxReason)
	default:
		return "quorum set " + voters
	}
}

// check tells what makes no sense, whoever votes.
func (c *VoterChange) check() error {
	replaces, all := c.Old != "" && c.New != "", len(c.Voters) > 0
	switch {
	case c.Recover && c.Old+c.New != "", !c.Recover && (replaces == all || (c.Old == "") != (c.New == "")):
		return invalidf("name all voters, or an old one and a new one")
	case slices.ContainsFunc(append([]string{c.Old, c.New}, c.Voters...), func(v string) bool { return !Printable(v) || len(v) > 2*maxReason }):
		return invalidf("a voter is NODE or NODE=ADDRESS")
	}
	return nil
}

// QuorumAdmin changes who votes.
type QuorumAdmin interface {
	// ChangeVoters returns when it is done, or when it was given up. A *Refusal says what is
	// wrong with it, or what it has waited for in vain.
	ChangeVoters(ctx context.Context, c VoterChange) (Reply, error)
}

// VoterProber is a Council that can find out who answers at this moment.
type VoterProber interface {
	// CallVoters asks them, and returns when the snapshot has the result.
	CallVoters(ctx context.Context) error
}

// SetQuorumAdmin lets callers change the voters. To be called before Serve.
func (s *Server) SetQuorumAdmin(c QuorumAdmin) { s.council = c }

// errNoQuorum is the answer where no file says who votes.
var errNoQuorum = &Refusal{
	Rule: "no-quorum", Text: "no voters are configured, so no service can be strict",
	Advice: "add quorum: {voters: {NODE: ADDRESS, …}} with three voters to srr.yaml on each node, then systemctl restart srrd",
}

func (s *Server) quorum(w http.ResponseWriter, r *http.Request) {
	if _, err := query(r); err != nil {
		s.fail(w, r, err)
		return
	}
	if c, able := s.council.(VoterProber); able {
		if err := c.CallVoters(r.Context()); err != nil {
			s.fail(w, r, err)
			return
		}
	}
	q := s.backend.Snapshot().Quorum
	if q == nil {
		s.fail(w, r, errNoQuorum)
		return
	}
	s.answer(w, http.StatusOK, q)
}

func (s *Server) changeVoters(w http.ResponseWriter, r *http.Request) {
	var c VoterChange
	err := readJSON(w, r, &c)
	if err != nil {
		s.fail(w, r, err)
		return
	}
	var reply Reply
	switch err = c.check(); {
	case err != nil:
	case s.council == nil || s.backend.Snapshot().Quorum == nil:
		err = errNoQuorum
	default:
		reply, err = s.council.ChangeVoters(r.Context(), c)
	}
	s.written(r.Context(), c.words(), c.OnBehalf, reply.Text, err)
	s.Respond(w, r, reply, err)
}
