package history

import (
	"slices"
	"time"
)

// A commit reserves the reachable servers in the order of their names, each only if it has the revision's base as its
// head. Then it stores the revision on them. Two majorities share a server, so two commits have the same base only if
// an operator has declared a running server to be down, or if a commit was interrupted.

// Blockers returns the absent servers that prevent a commit. It needs a majority of the servers, or the operator's
// statement that all absent ones are down. Each of the affected servers must be reachable or down in any case.
func Blockers(servers, reachable, down, affected []string) (absent []string) {
	present := 0
	for _, name := range servers {
		if slices.Contains(reachable, name) {
			present++
		} else if !slices.Contains(down, name) {
			absent = append(absent, name)
		}
	}
	if present > len(servers)/2 {
		return slices.DeleteFunc(absent, func(name string) bool { return !slices.Contains(affected, name) })
	}
	return absent
}

// ReservationTime is how long a reservation outlasts a committer that has failed.
const ReservationTime = 20 * time.Second

// Reservation is a server's promise to take part in no other commit. The zero value is free.
type Reservation struct {
	token string
	until time.Duration
}

// Acquire reports whether the commit with this token has the reservation now.
func (r *Reservation) Acquire(now time.Duration, token string) bool {
	if r.token != token && now < r.until {
		return false
	}
	r.token, r.until = token, now+ReservationTime
	return true
}

// Held reports whether a commit has the reservation.
func (r *Reservation) Held(now time.Duration) bool { return now < r.until }

// Release ends the reservation, if the commit with this token has it.
func (r *Reservation) Release(token string) {
	if r.token == token {
		*r = Reservation{}
	}
}

// Next returns an unsigned revision on a base. It ends the branches of any further parents.
func Next(author string, base *Entry, merged ...*Entry) Revision {
	r := Revision{Cluster: base.Cluster, Author: author}
	for _, e := range append([]*Entry{base}, merged...) {
		r.Parents, r.Number = append(r.Parents, e.ID), max(r.Number, e.Number+1)
	}
	return r
}
