package console

import (
	"time"

	"srr/internal/api"
)

// aboutData is the page with a node's versions and certificates.
type aboutData struct {
	Node *api.Node
	Path string // of the node
	api.About
	Certificates []certificateRow
	Trouble      string // why the data is missing
}

type certificateRow struct {
	api.Certificate
	Class, Word string
}

// soon is how long before its expiry a certificate is highlighted, regardless of warnings.
const soon = 30 * 24 * time.Hour

func (s *Server) about(v *visit) (page, error) {
	n, err := v.snap.FindNode(v.r.PathValue("node"))
	if err != nil {
		return page{}, err
	}
	d := aboutData{Node: n, Path: "/nodes/" + n.RouterID.String()}
	if n.Self {
		d.About, err = limited(s, v, s.srrd.About)
	} else {
		d.About, err = fetch[api.About](s, v, n, "about", nil)
	}
	if err != nil {
		d.Trouble = err.Error()
	}
	for _, c := range d.About.Certificates {
		d.Certificates = append(d.Certificates, certificateRowOf(c, time.Now()))
	}
	return page{Title: "About node " + n.Title(), Name: "about", Data: d, Help: "nodes"}, nil
}

func certificateRowOf(c api.Certificate, now time.Time) certificateRow {
	r := certificateRow{c, "ok", "valid"}
	switch {
	case !c.Ends.IsZero() && !now.Before(c.Ends):
		r.Class, r.Word = "bad", "has expired"
	case now.Before(c.Begins):
		r.Class, r.Word = "warn", "not valid yet"
	case c.Warning != "" || !c.Ends.IsZero() && c.Ends.Sub(now) < soon:
		r.Class, r.Word = "warn", "renew it"
	}
	return r
}
