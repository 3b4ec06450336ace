package diagnosis

import (
	"fmt"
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

// joinNames lists names with a conjunction before the last one.
func joinNames(names []string, word string) string {
	if n := len(names) - 1; n > 0 {
		return strings.Join(names[:n], ", ") + " " + word + " " + names[n]
	}
	return strings.Join(names, "")
}
