package console

import (
	"strings"
	"testing"

	"srr/internal/api"
	"srr/internal/api/apitest"
	"srr/internal/identity"
)

// TestActionLeadsToItsForm, which shows the same command, for the roles that may give it.
func TestActionLeadsToItsForm(t *testing.T) {
	s := newSite(t)
	client := s.as("administrator")
	for _, c := range []struct {
		action *api.Action
		role   identity.Role
		want   string
	}{
		{&api.Action{Request: &api.Request{Verb: api.Run, Unit: "group/shop"}}, identity.Operator, "/act?unit=group%2Fshop&verb=run"},
		{&api.Action{On: apitest.N2, Request: &api.Request{Verb: api.Clear, Service: "dns"}}, identity.Operator, "/act?service=dns&verb=clear&at=10.0.0.2"},
		{&api.Action{Request: &api.Request{Verb: api.ConfirmStopped, Service: "mail", Node: "n2"}}, identity.Operator, "/act?node=n2&service=mail&verb=confirm-stopped"},
		{&api.Action{Request: &api.Request{Verb: api.Maintenance}}, identity.Operator, "/act?verb=maintenance"},
		{&api.Action{Request: &api.Request{Verb: api.Maintenance, On: true}}, identity.Operator, "/act?on=true&verb=maintenance"},
		{&api.Action{Mirror: &api.MirrorChange{Do: api.MirrorAdd, Service: "disk", Node: "n2"}}, identity.Administrator, "/admin?command=mirror-add&node=n2&service=disk"},
		{&api.Action{Mirror: &api.MirrorChange{Do: api.MirrorUpgrade, Service: "disk"}}, identity.Administrator, "/admin?command=mirror-upgrade&service=disk"},
		{api.ReadmitAction("pi"), identity.Administrator, "/admin?command=quorum-replace&new=pi&old=pi"},
	} {
		v := &visit{snap: apitest.Shop(), user: identity.User{Role: c.role}}
		if link := actionLink(v, c.action); link == nil || link.Path != c.want {
			t.Errorf("%s: %+v, want %s", c.action.Command(), link, c.want)
		}
		if body := s.get(client, c.want).body; !strings.Contains(body, "<code>"+c.action.Command()+"</code>") {
			t.Errorf("%s does not show %s: %s", c.want, c.action.Command(), plain(body))
		}
		v.user.Role--
		if actionLink(v, c.action) != nil {
			t.Errorf("%s is offered to %s", c.action.Command(), v.user.Role)
		}
	}
}
