package diagnosis

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"srr/internal/api"
)

// leaseRemedy returns the remedy if the responding node is waiting for another node's lease, which helps if that node
// is powered off. Otherwise the remedy is empty.
func leaseRemedy(s *api.Snapshot, svc *api.Service) remedy {
	l := s.LeaseOf(svc)
	if l == nil || l.Waits == "" || l.Holder == "" || l.Holder == s.Node {
		return remedy{}
	}
	return actionRemedy(confirmStoppedAction(l.Holder, svc.Name), "wait, or if "+l.Holder+" is powered off: ")
}

// StopWithoutOwnVote returns the running strict services that stop if the srrd of the responding node exits.
func StopWithoutOwnVote(s *api.Snapshot) (names []string) {
	counts := func(v *api.Voter) bool { return v.Fault == "" && s.TurnHolder(v.Name) == "" }
	if s.Quorum == nil || !needsVote(s.Quorum, s.Node, counts) {
		return nil
	}
	for i := range s.Services {
		if svc := &s.Services[i]; svc.Strict() && len(svc.Running()) > 0 {
			names = append(names, svc.Name)
		}
	}
	return names
}

// WhyVoteMustStay returns why the quorum cannot lose a voter for good now; "": it can. Of the other hosts, only those that
// are present count. A voter that does not respond may be needed too, since it may return before the others.
func WhyVoteMustStay(s *api.Snapshot, host string, isPresent func(name string) bool) string {
	q := s.Quorum
	var missing []string
	rebooting := ""
	counts := func(v *api.Voter) bool {
		isUsable := v.Fault == "" && isPresent(v.Name)
		if !isUsable {
			missing = append(missing, v.Name)
		} else if s.TurnHolder(v.Name) != "" {
			isUsable = false
			rebooting = ", while " + v.Name + " has its turn to reboot"
		}
		if storage := q.Storage(); storage != nil && storage.Fault != "" { // A revoked server hands no vote over.
			missing = append(missing, storage.Name)
			return false
		}
		return isUsable
	}
	if !lacksMajorityWithout(q, host, counts) {
		return ""
	}
	return "strict services need the vote of " + host + sinceMissing(missing) + rebooting
}

func sinceMissing(voters []string) string {
	if len(voters) == 0 {
		return ""
	}
	return ", since that of " + joinNames(voters, "and") + " does not count (srrctl quorum)"
}

// needsVote reports whether the quorum is lost once the srrd of a host has exited.
func needsVote(q *api.Quorum, host string, counts func(*api.Voter) bool) bool {
	votes := slices.ContainsFunc(q.Voters, func(v api.Voter) bool { return v.Name == host && v.Responds() })
	return votes && q.OutbidBy == "" && lacksMajorityWithout(q, host, counts)
}

// lacksMajorityWithout reports whether the other voters that count are no majority. Beside a storage witness, one server
// can continue alone.
func lacksMajorityWithout(q *api.Quorum, host string, counts func(*api.Voter) bool) bool {
	others := 0
	for k := range q.Voters {
		if v := &q.Voters[k]; v.Name != host && !v.IsStorage() && counts(v) {
			others++
		}
	}
	switch winner := cmp.Or(q.OutbidBy, q.Alone); {
	case winner != "":
		return winner == host
	case q.Storage() != nil:
		return others == 0
	}
	return others < q.Needed()
}

// AssessLoss sets q.Loss and each voter's Stops.
func AssessLoss(q *api.Quorum) {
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
	for i := range q.Voters {
		if v := &q.Voters[i]; q.Needs(v) {
			v.Stops = units
		}
	}
	if q.Storage() != nil && q.Set > 0 {
		q.Loss = pairLoss(q, what)
		return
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
	most := q.Needed()
	spare := len(there) - most
	with := ""
	if len(gone) > 0 {
		with = "with " + joinNames(gone, "and") + " gone, "
	}
	if len(unwritable) > 0 {
		with += "while " + joinNames(unwritable, "and") + " cannot write, "
	}
	switch {
	case spare < 0 && q.Responding() >= most:
		q.Loss = with + what + " cannot start or fail over"
	case spare < 0:
		q.Loss = fmt.Sprintf("%d of %d must, so %s cannot run", most, len(q.Voters), what)
	case q.Set == 0:
		q.Loss = "the voters have not formed a quorum yet, so " + what + " cannot run"
	case spare == 0:
		q.Loss = with + "the loss of " + joinNames(there, "or") + " stops " + what
	case spare == 1:
		q.Loss = with + "any one may fail"
	default:
		q.Loss = with + fmt.Sprintf("any %d may fail", spare)
	}
}

// pairLoss describes the effect of losses on two servers with a storage witness.
func pairLoss(q *api.Quorum, what string) string {
	var servers, faulty, others []string
	for i := range q.Voters {
		v := &q.Voters[i]
		if v.IsStorage() {
			continue
		}
		servers = append(servers, v.Name)
		if v.Fault != "" {
			faulty = append(faulty, v.Name)
		}
		if v.Name != q.Alone {
			others = append(others, v.Name)
		}
	}
	storage := q.Storage()
	switch {
	case q.OutbidBy != "":
		return fmt.Sprintf("%s may have continued alone, so %s cannot run here until it responds", q.OutbidBy, what)
	case q.Alone != "" && !q.Reached:
		return fmt.Sprintf("%s has continued alone, so %s cannot run here until it responds", q.Alone, what)
	case q.Alone != "":
		return fmt.Sprintf("%s continues alone, and its loss stops %s until %s has rejoined", q.Alone, what, joinNames(others, "and"))
	case faulty != nil && storage.Responds() && len(faulty) < len(servers):
		return fmt.Sprintf("without %s, the race on %s decides whether %s can run", faulty[0], storage.Name, what)
	case faulty != nil && !storage.Responds():
		return fmt.Sprintf("without %s, %s cannot run", joinNames(append(faulty, storage.Name), "and"), what)
	case faulty != nil, !q.Reached:
		return fmt.Sprintf("without both %s, %s cannot run here", joinNames(servers, "and"), what)
	case storage.Unconfirmed:
		return fmt.Sprintf("until %s is confirmed, the loss of %s may stop %s", storage.Name, joinNames(servers, "or"), what)
	case storage.Fault != "":
		return fmt.Sprintf("while %s is unusable, the loss of %s stops %s", storage.Name, joinNames(servers, "or"), what)
	}
	return "any one may fail"
}

// recoveryCondition says when a node without quorum may be told to recover it.
func recoveryCondition(q *api.Quorum) string {
	if winner := cmp.Or(q.OutbidBy, q.Alone); winner != "" {
		return "only if " + winner + " is permanently lost"
	}
	return "only if most voters are permanently lost"
}

// joinNames lists names with a conjunction before the last one.
func joinNames(names []string, word string) string {
	if n := len(names) - 1; n > 0 {
		return strings.Join(names[:n], ", ") + " " + word + " " + names[n]
	}
	return strings.Join(names, "")
}
