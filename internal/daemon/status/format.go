package status

import (
	"encoding/hex"
	"fmt"
	"time"

	"srr/internal/api"
	"srr/internal/base/routerid"
	"srr/internal/discovery"
	"srr/internal/service"
)

var nodeFlagNames = []struct {
	flag discovery.NodeFlags
	word string
}{
	{discovery.Drained, api.FlagDrained},
	{discovery.Maintenance, api.FlagMaintenance},
	{discovery.CutOff, api.FlagCutOff},
	{discovery.JoinGate, api.FlagJoinGate},
	{discovery.Settled, "settled"},
	{discovery.SelfDoubt, api.FlagSelfDoubt},
	{discovery.NotDurable, api.FlagNotDurable},
	{discovery.NodeLeaving, api.FlagLeaving},
	{discovery.Detached, api.FlagDetached},
	{discovery.DrainHard, api.FlagDrainedHard},
	{discovery.Duplicate, api.FlagDuplicate},
	{discovery.NoQuorum, api.FlagNoQuorum},
	{discovery.NoWatchdog, api.FlagNoWatchdog},
	{discovery.Probing, api.FlagProbing},
	{discovery.AwaitsFencing, api.FlagAwaitsFencing},
}

// NodeFlags returns the names of a node's flags.
func NodeFlags(f discovery.NodeFlags) (words []string) {
	if f.Has(discovery.NoWatchdog) {
		f &^= discovery.NoQuorum // it is set only for earlier versions
	}
	for _, n := range nodeFlagNames {
		if f.Has(n.flag) {
			words = append(words, n.word)
		}
	}
	return words
}

var instanceFlagNames = []struct {
	flag discovery.InstanceFlags
	word string
}{
	{discovery.Released, api.FlagReleased},
	{discovery.Recovering, api.FlagRecovering},
	{discovery.HeldOff, api.FlagHeldOff},
	{discovery.Leaving, api.FlagLeaving},
	{discovery.Announced, api.FlagAnnounced},
	{discovery.Lacking, api.FlagLacking},
	{discovery.Strict, api.FlagStrict},
	{discovery.OutOfDate, api.FlagOutOfDate},
	{discovery.Standby, api.FlagStandby},
	{discovery.Unreached, api.FlagUnreached},
	{discovery.HandsOver, api.FlagHandsOver},
	{discovery.Draining, api.FlagDraining},
	{discovery.Prepared, api.FlagPrepared},
}

// flagsOf are the flags of an instance in the API. A check that ranks the node sets Unreached.
func flagsOf(i *discovery.Instance) []string {
	words := InstanceFlags(i.Flags)
	if i.Flags.Has(discovery.Unreached) && i.Health == service.Down {
		words = append(InstanceFlags(i.Flags&^discovery.Unreached), api.FlagUnhealthy)
	}
	if i.Stray {
		words = append(words, api.FlagStray)
	}
	if i.Evidence.ProbeFailed {
		words = append(words, api.FlagProbeFailed)
	}
	if i.State == service.Stopping && i.GivenUp() {
		words = append(words, api.FlagFailing)
	}
	return words
}

// InstanceFlags returns the names of an instance's flags.
func InstanceFlags(f discovery.InstanceFlags) (words []string) {
	for _, n := range instanceFlagNames {
		if f.Has(n.flag) {
			words = append(words, n.word)
		}
	}
	return words
}

func hexDigest(d [8]byte) string { return hex.EncodeToString(d[:]) }

func scopeString(s service.Scope) string {
	switch s.Kind {
	case service.ScopeAS:
		return "as"
	case service.ScopeArea:
		return "area " + routerid.ID(s.Area).String()
	case service.ScopeLink:
		return "link " + s.Link
	}
	return ""
}

// Intent is an intent as the database shows it, with its version: the
// highest counter wins.
func Intent(in discovery.Intent) string {
	text := "intent run"
	switch in.Kind {
	case discovery.IntentStopped:
		text = "intent stopped"
	case discovery.IntentPrefer:
		text = "intent move to " + in.Target.String()
		if !in.Until.IsZero() {
			text += " until " + in.Until.UTC().Format(time.RFC3339)
		}
	}
	return fmt.Sprintf("%s, by %q because %q, counter %d of %s", text, in.Author, in.Reason, in.Version.Counter, in.Version.Author)
}

// Confirmed formats confirmations that services are stopped.
func Confirmed(cs []discovery.Confirmation) (lines []string) {
	for _, c := range cs {
		lines = append(lines, fmt.Sprintf("confirmed: %s does not run on %s, incarnation %d", c.Service, c.Node, c.Incarnation))
	}
	return lines
}

func intentView(in discovery.Intent) *api.Intent {
	v := &api.Intent{Author: in.Author, Reason: in.Reason, Node: in.Target, Until: in.Until}
	switch in.Kind {
	case discovery.IntentStopped:
		v.Kind = api.IntentStopped
	case discovery.IntentPrefer:
		v.Kind = api.IntentPrefer
	default:
		v.Kind = api.IntentRun
	}
	return v
}
