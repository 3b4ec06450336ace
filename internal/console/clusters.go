package console

import (
	"net/url"
	"slices"
	"time"

	"srr/internal/api"
	"srr/internal/status/diagnosis"
)

// maxProblemText bounds each text of another cluster on the page, in bytes.
const maxProblemText = 300

// clusterSummary is what the page shows of a snapshot.
type clusterSummary struct {
	Banner         banner
	Subject, Worst string // the worst problem; "": there is none
	More           int    // further problems
	Node, Software string // of the responding node
}

// summarize assesses a cluster as its own overview does. The result is small, whatever the snapshot.
func summarize(s *api.Snapshot) *clusterSummary {
	short := func(text string, n int) string { return api.Visible(api.Truncate(text, n)) }
	problems := headlines(diagnosis.Fold(diagnosis.Problems(s)))
	sum := &clusterSummary{Banner: countUp(s, problems), Node: short(s.Node, 64), Software: short(s.Software, 32)}
	sum.Banner.Unverified = nil // its size is not bounded
	sum.Banner.Down = short(sum.Banner.Down, maxProblemText)
	sum.Banner.Alone = short(sum.Banner.Alone, maxProblemText)
	if n := sum.Banner.Critical + sum.Banner.Warning; n > 0 { // A notice is no problem.
		sum.Subject, sum.Worst, sum.More = short(problems[0].Subject, 64), short(problems[0].Text, maxProblemText), n-1
	}
	return sum
}

// clusterRow is one cluster on the page.
type clusterRow struct {
	ID, Name   string
	Address    string          // of the console to link to; "": this one
	Others     []string        // addresses of its other consoles
	Summary    *clusterSummary // nil: its state is unknown
	Fault      string          // why it is unknown
	LastAnswer time.Time       // if it is unknown; zero: none
}

// clusterState is a row's state, from worst to best.
type clusterState int

const (
	clusterCritical clusterState = iota
	clusterUnknown
	clusterWarning
	clusterUnconfirmed
	clusterHealthy
)

var clusterStates = [...]struct{ word, class string }{
	clusterCritical:    {"critical", "bad"},
	clusterUnknown:     {"unknown", "warn"},
	clusterWarning:     {"degraded", "warn"},
	clusterUnconfirmed: {"unconfirmed", "note"},
	clusterHealthy:     {"healthy", "ok"},
}

func (s clusterState) Word() string  { return clusterStates[s].word }
func (s clusterState) Class() string { return clusterStates[s].class }

// State assesses the row.
func (r clusterRow) State() clusterState {
	switch s := r.Summary; {
	case s == nil:
		return clusterUnknown
	case s.Banner.Critical > 0:
		return clusterCritical
	case s.Banner.Warning > 0:
		return clusterWarning
	case s.Banner.Class != levelClass[diagnosis.LevelGood]:
		return clusterUnconfirmed
	}
	return clusterHealthy
}

type clustersData struct {
	Configured bool
	Fault      string // of the clusters file
	Counts     []clusterCount
	Rows       []clusterRow
}

type clusterCount struct {
	State clusterState
	N     int
}

// clusters lists this cluster and the others, the worst first. It waits for none of them.
func (s *Server) clusters(v *visit) (page, error) {
	d := clustersData{Configured: s.opt.Settings.Clusters}
	others, fault := s.fleet.rows(time.Now())
	own := clusterRow{ID: "this-cluster", Name: v.snap.Cluster, Summary: summarize(&v.snap)}
	d.Rows, d.Fault = append([]clusterRow{own}, others...), fault
	slices.SortStableFunc(d.Rows, func(a, b clusterRow) int { return int(a.State() - b.State()) })
	for _, r := range d.Rows {
		if n := len(d.Counts); n == 0 || d.Counts[n-1].State != r.State() {
			d.Counts = append(d.Counts, clusterCount{State: r.State()})
		}
		d.Counts[len(d.Counts)-1].N++
	}
	return page{Title: "Clusters", Name: "clusters", Data: d, Live: everySecond, Help: "clusters"}, nil
}

// withClusters adds the page to the menu, before its last item, if other clusters are configured.
func (s *Server) withClusters(v *visit, menu []navItem) []navItem {
	if !s.opt.Settings.Clusters || len(menu) == 0 {
		return menu
	}
	return slices.Insert(menu, len(menu)-1, navItem{Title: "Clusters", Path: "/clusters", Here: v.r.URL.Path == "/clusters"})
}

// consoleURL returns the overview of the console at an address from the clusters file, or of this one for "".
func consoleURL(address string) string {
	if address == "" {
		return "/"
	}
	return (&url.URL{Scheme: "https", Host: address, Path: "/"}).String()
}

// URL leads to the row's console.
func (r clusterRow) URL() string { return consoleURL(r.Address) }

// OtherConsoles returns links to the cluster's further consoles.
func (r clusterRow) OtherConsoles() (links []nodeLink) {
	for _, address := range r.Others {
		links = append(links, nodeLink{Title: address, URL: consoleURL(address)})
	}
	return links
}
