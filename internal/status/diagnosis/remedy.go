package diagnosis

import (
	"srr/internal/api"
	"srr/internal/base/routerid"
	"srr/internal/service"
)

// remedy is the advice and the action of a problem. Both are made together, so that they agree.
type remedy struct {
	advice string
	action *api.Action
}

// advise returns a remedy without an action: a manual step, or a command that only shows details.
func advise(text string) remedy { return remedy{advice: text} }

// actionRemedy returns a remedy whose advice is text followed by the action's command.
func actionRemedy(a *api.Action, text string) remedy { return remedy{text + a.Command(), a} }

func activateAction(on routerid.ID, name string) *api.Action {
	return api.RequestAction("Activate", on, api.Request{Verb: api.Activate, Service: name})
}

func confirmStoppedAction(node, name string) *api.Action {
	return api.RequestAction("Confirm stopped", 0, api.Request{Verb: api.ConfirmStopped, Node: node, Service: name})
}

func addReplicaAction(name, node string) *api.Action {
	return &api.Action{Title: "Add replica", Mirror: &api.MirrorChange{Do: api.MirrorAdd, Service: name, Node: node}}
}

func replaceAction(member string) *api.Action {
	return &api.Action{Title: "Replace " + member, Shared: &api.SharedChange{Do: api.SharedReplaceNode, Node: member}}
}

func removeAction(member string) *api.Action {
	return &api.Action{Title: "Remove " + member, Shared: &api.SharedChange{Do: api.SharedRemoveNode, Node: member}}
}

func recoverAction() *api.Action {
	return &api.Action{Title: "Recover quorum", Voters: &api.VoterChange{Recover: true}}
}

// actionOnNodeFor directs an action about a unit to a node that has the unit.
func (v *view) actionOnNodeFor(u service.Unit, a *api.Action) remedy {
	if n := v.nodeFor(u); n != nil && !n.Self {
		a.On = n.RouterID
		return actionRemedy(a, "on "+n.Title()+": ")
	}
	return actionRemedy(a, "")
}

// inspect advises a command that shows details of a service, on a node that has the service.
func (v *view) inspect(command string, svc *api.Service) remedy {
	return advise(v.adviceOnNodeFor(svc.Unit(), "srrctl "+command+" "+svc.Name))
}
