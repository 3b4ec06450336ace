package console

import (
	"errors"
	"strings"

	"srr/internal/api"
)

// futureData is the what-if page.
type futureData struct {
	Line      string
	Future    *api.WhatIf
	Score     *api.Survives
	Unknown   string // why there is no answer
	Token     string
	Examples  []string
	Simulates bool // the medium is OSPF; with peers there is only the list of single failures
}

func (s *Server) future(v *visit) (page, error) {
	return page{Title: "What if", Name: "future", Data: s.futureForm(v, v.r.URL.Query().Get("line")), Help: "future"}, nil
}

func (s *Server) futureForm(v *visit, line string) futureData {
	d := futureData{Line: api.Truncate(line, 512), Token: s.token(v.user), Simulates: hasOSPF(&v.snap)}
	for i := range v.snap.Nodes {
		if n := &v.snap.Nodes[i]; n.State == api.NodeUp && len(d.Examples) < 6 {
			d.Examples = append(d.Examples, "power-off "+n.Title())
		}
	}
	return d
}

// whatIfSubmit runs a simulation. It changes nothing but occupies a CPU for a while, so a link must not trigger it.
func (s *Server) whatIfSubmit(v *visit) (page, error) {
	if err := s.readForm(v); err != nil {
		return page{}, err
	}
	d := s.futureForm(v, v.r.PostForm.Get("line"))
	if v.r.PostForm.Get("survives") != "" {
		score, err := s.srrd.Survives(v.ctx)
		d.Score, d.Unknown = &score, reason(err)
		if err != nil {
			d.Score = nil
		}
	} else {
		d.Future, d.Unknown = s.predict(v, d.Line)
	}
	return page{Title: "What if", Name: "future", Data: d, Help: "future"}, nil
}

// predict runs the simulator, and returns its result or the reason for none.
func (s *Server) predict(v *visit, line string) (*api.WhatIf, string) {
	future, err := s.srrd.WhatIf(v.ctx, api.WhatIfQuery{Line: line})
	if err != nil {
		return nil, reason(err)
	}
	return &future, ""
}

func reason(err error) string {
	if err == nil {
		return ""
	}
	if refusal, ok := errors.AsType[*api.Refusal](err); ok {
		return refusal.Text
	}
	return err.Error()
}

// whatIfLine formats a request, given to a node, as a what-if command.
func whatIfLine(r *api.Request, at *api.Node) string {
	words := []string{string(r.Verb)}
	if at != nil {
		words = []string{"do", at.RouterID.String(), string(r.Verb)}
	}
	for _, w := range []string{r.Service, r.Unit, r.Node} {
		if w != "" {
			words = append(words, w)
		}
	}
	if r.Verb == api.Maintenance {
		words = append(words, map[bool]string{true: "on", false: "off"}[r.On])
	}
	if r.StopRest {
		words = append(words, "--stop")
	}
	return strings.Join(words, " ")
}
