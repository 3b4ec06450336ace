package api

import (
	"srr/internal/alarm"
	"srr/internal/base/routerid"
)

// Action is a command that remedies a problem. Exactly one of Request, Mirror, Voters and Shared is set. It is
// never confirmed in advance: a command that needs a confirmation is refused at first, as usual.
type Action struct {
	Title string `json:"title"` // button label: "Clear"
	// On is the node to send the command to; missing: the responding node.
	On      routerid.ID   `json:"on,omitzero"`
	Request *Request      `json:"request,omitempty"`
	Mirror  *MirrorChange `json:"mirror,omitempty"`
	Voters  *VoterChange  `json:"voters,omitempty"`
	Shared  *SharedChange `json:"shared,omitempty"`
}

// Change returns the request of the action; nil if it is of a kind that this version does not know.
func (a *Action) Change() Change {
	switch {
	case a.Mirror != nil:
		return a.Mirror
	case a.Voters != nil:
		return a.Voters
	case a.Shared != nil:
		return a.Shared
	case a.Request != nil:
		return a.Request
	}
	return nil
}

// Command is the action as a command line, to be run on the node On.
func (a *Action) Command() string { return "srrctl " + a.Change().CommandLine() }

func RequestAction(title string, on routerid.ID, r Request) *Action {
	return &Action{Title: title, On: on, Request: &r}
}

func ClearAction(on routerid.ID, name string) *Action {
	return RequestAction("Clear", on, Request{Verb: Clear, Service: name})
}

// ReloadAction reloads the configuration of the responding node.
func ReloadAction() *Action {
	return RequestAction("Reload configuration", 0, Request{Verb: ReloadConfig})
}

// ReadmitAction lets a voter that has lost its voting state vote again.
func ReadmitAction(voter string) *Action {
	return &Action{Title: "Readmit voter", Voters: &VoterChange{Old: voter, New: voter}}
}

// alarmAction returns the default action for an alarm code, or nil. Its command is part of the default advice.
func alarmAction(code alarm.Code, name string) *Action {
	switch code {
	case alarm.Failed:
		return ClearAction(0, name)
	case alarm.Addresses, alarm.Unexamined:
		return ReloadAction()
	case alarm.MirrorFormat:
		return &Action{Title: "Upgrade format", Mirror: &MirrorChange{Do: MirrorUpgrade, Service: name}}
	case alarm.MirrorOutdated:
		return RequestAction("Drain", 0, Request{Verb: Drain})
	}
	return nil
}
