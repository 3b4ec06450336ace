package availability

import (
	"math"
	"time"

	"srr/internal/api"
)

// Sum is the time that a service spent in each Kind. In JSON it is four numbers, in seconds.
type Sum [numKinds]float64

func (s *Sum) add(o Sum) {
	for k := range s {
		s[k] += o[k]
	}
}

// share converts a sum to its API form.
func (s *Sum) share(days int) api.ServedShare {
	out := api.ServedShare{
		Days: days, UpSeconds: s[Up], DownSeconds: s[Down], PlannedSeconds: s[Planned], UnknownSeconds: s[Unknown],
	}
	if counted := s[Up] + s[Down]; counted > 0 {
		percent := 100 * s[Up] / counted
		class := Class(s[Down] / counted)
		out.Percent, out.Class = &percent, &class
	}
	return out
}

// maxClass is the highest availability class: 3 s of downtime a year.
const maxClass = 7

// Class returns the availability class (number of nines) for a fraction of downtime: 3 for 0.1 %.
func Class(unavailable float64) int {
	if unavailable <= 0 {
		return maxClass
	}
	// The epsilon makes exactly 0.001 class 3, despite rounding in the logarithm.
	return int(min(max(math.Floor(-math.Log10(unavailable)+1e-9), 0), maxClass))
}

const layout = time.DateOnly

// dayOf names the day of a moment, in UTC.
func dayOf(t time.Time) string { return t.UTC().Format(layout) }
