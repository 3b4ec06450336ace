package api

import (
	"srr/internal/alarm"
	"srr/internal/base/routerid"
	"srr/internal/service"
)

// Action is a command that remedies a problem. Exactly one of Request, Mirror and Voters is set. It is
// never confirmed in advance: a command that needs a confirmation is refused at first, as usual.
type Action struct {
	Title string `json:"title"` // for a button: "Clear"
	// On is the node to which it is sent; missing: the answering node.
	On      routerid.ID   `json:"on,omitzero"`
	Request *Request      `json:"request,omitempty"`
	Mirror  *MirrorChange `json:"mirror,omitempty"`
	Voters  *VoterChange  `json:"voters,omitempty"`
}

// Command is the action as a command line, to be run on the node On.
func (a *Action) Command() string {
	switch {
	case a.Mirror != nil:
		return "srrctl " + a.Mirror.words()
	case a.Voters != nil:
		return "srrctl " + a.Voters.words()
	}
	return "srrctl " + a.Request.CommandLine()
}

// remedy is the advice and the action of a problem. Both are made together, so that they agree.
type remedy struct {
	advice string
	action *Action
}

// advise is a remedy that a person has to carry out, or a command that only shows more.
func advise(text string) remedy { return remedy{advice: text} }

// after is the action as a remedy whose advice begins with the given text.
func (a *Action) after(text string) remedy { return remedy{text + a.Command(), a} }

func request(title string, on routerid.ID, r Request) *Action {
	return &Action{Title: title, On: on, Request: &r}
}

func clearAction(on routerid.ID, name string) *Action {
	return request("Clear", on, Request{Verb: Clear, Service: name})
}

func activateAction(on routerid.ID, name string) *Action {
	return request("Activate", on, Request{Verb: Activate, Service: name})
}

func confirmStoppedAction(node, name string) *Action {
	return request("Confirm stopped", 0, Request{Verb: ConfirmStopped, Node: node, Service: name})
}

func addReplicaAction(name, node string) *Action {
	return &Action{Title: "Add replica", Mirror: &MirrorChange{Do: MirrorAdd, Service: name, Node: node}}
}

// ReloadAction reloads the configuration of the answering node.
func ReloadAction() *Action { return request("Reload configuration", 0, Request{Verb: ReloadConfig}) }

// ReadmitAction lets a voter that has lost its voting state vote again.
func ReadmitAction(voter string) *Action {
	return &Action{Title: "Readmit voter", Voters: &VoterChange{Old: voter, New: voter}}
}

// doOnHaving directs an action about a unit to a node that has the unit.
func (v *sight) doOnHaving(u service.Unit, a *Action) remedy {
	if n := v.having(u); n != nil && !n.Self {
		a.On = n.RouterID
		return a.after("on " + n.Title() + ": ")
	}
	return a.after("")
}

// alarmAction is the action of all alarms with a code; nil: there is none. Its command is part of
// their advice.
func alarmAction(code alarm.Code, name string) *Action {
	switch code {
	case alarm.Failed:
		return clearAction(0, name)
	case alarm.Addresses, alarm.Unexamined:
		return ReloadAction()
	case alarm.MirrorFormat:
		return &Action{Title: "Upgrade format", Mirror: &MirrorChange{Do: MirrorUpgrade, Service: name}}
	case alarm.MirrorOutdated:
		return request("Drain", 0, Request{Verb: Drain})
	}
	return nil
}
