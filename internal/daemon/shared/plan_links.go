package shared

import (
	"slices"
	"strings"

	"srr/internal/api"
	"srr/internal/config"
)

// planLinks replaces the further addresses of a member.
func (x *situation) planLinks(c *api.SharedChange) (*plan, error) {
	m, err := x.member(c.Node)
	if err != nil {
		return nil, err
	}
	further := slices.DeleteFunc(slices.Clone(c.Links), func(text string) bool { return text == m.Address().Addr().String() })
	parsed, err := config.ParseMemberAddress(strings.Join(append([]string{m.Address().String()}, further...), "+"), m.Address().Port())
	if err != nil {
		return nil, refuse("member", "write it as in srrctl node links "+m.Name+" 198.51.100.1; host names are not resolved", "%v", err)
	}
	summary := m.Name + " has no redundant link"
	if len(further) > 0 {
		summary = m.Name + " is also reached at " + strings.Join(further, ", ")
	}
	p := x.newPlan(summary, c.Down)
	if slices.Equal(parsed.Links, m.Links) {
		p.change = nil
	} else {
		p.change.Trust.Member(m.Name).Links = parsed.Links
	}
	return p, nil
}
