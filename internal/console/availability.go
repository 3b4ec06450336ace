package console

import (
	"fmt"
	"time"

	"srr/internal/api"
)

// availabilityRow is the availability of one service.
type availabilityRow struct {
	Service, Path string
	Group         *groupMark
	Shares        [2]shareView // 30 and 365 days
}

// shareView is an availability figure, formatted for display.
type shareView struct {
	Percent, Class string
	Down, Planned  string
	Unknown, Seen  string
	Whole          bool // observations cover the whole period
	Severity       string
}

func (s *Server) availability(v *visit) (page, error) {
	services, groups := map[string]*api.Service{}, groupMarks(&v.snap)
	for i := range v.snap.Services {
		services[v.snap.Services[i].Name] = &v.snap.Services[i]
	}
	sums, err := limited(s, v, s.srrd.Served)
	if err != nil {
		return page{}, err
	}
	var rows []availabilityRow
	for _, x := range sums {
		r := availabilityRow{Service: x.Service, Shares: [2]shareView{shareOf(&x.Month), shareOf(&x.Year)}}
		if svc := services[x.Service]; svc != nil {
			r.Group, r.Path = groups[svc.Group], servicePath(svc.Name)
		}
		rows = append(rows, r)
	}
	return page{Title: "Availability", Name: "availability", Data: rows, Help: "availability"}, nil
}

func shareOf(s *api.ServedShare) shareView {
	seen := time.Duration(s.SeenSeconds() * float64(time.Second))
	w := shareView{
		Down: spanWord(s.DownSeconds), Planned: spanWord(s.PlannedSeconds), Unknown: spanWord(s.UnknownSeconds),
		// The period includes the current, incomplete day.
		Whole: seen > time.Duration(s.Days-1)*24*time.Hour, Seen: spanWord(s.SeenSeconds()), Severity: "off",
	}
	if s.Percent != nil && s.Class != nil {
		w.Percent = s.FormatPercent()
		w.Class = s.FormatClass()
		w.Severity = "ok"
		if s.DownSeconds > 0 {
			w.Severity = "warn"
		}
	}
	return w
}

// spanWord formats a duration in its two largest units.
func spanWord(seconds float64) string {
	d := time.Duration(seconds * float64(time.Second))
	switch {
	case d <= 0:
		return ""
	case d < time.Minute:
		return took(d)
	case d < time.Hour:
		return fmt.Sprintf("%d min %d s", d/time.Minute, d%time.Minute/time.Second)
	case d < 24*time.Hour:
		return fmt.Sprintf("%d h %d min", d/time.Hour, d%time.Hour/time.Minute)
	}
	return fmt.Sprintf("%d d %d h", d/(24*time.Hour), d%(24*time.Hour)/time.Hour)
}
