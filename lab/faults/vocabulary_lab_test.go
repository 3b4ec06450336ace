//go:build lab

package faults

import (
	"strings"
	"testing"

	"srr/lab"
	vocabulary "srr/sim/script"
)

// labOnlyVerbs are the verbs of these scripts that the simulator lacks, each with the reason.
var labOnlyVerbs = map[string]string{
	"refused": "an expectation: sim/property has its own, for every moment", "see": "as refused", "unseen": "as refused",
	"on": "as refused", "elsewhere": "as refused", "nowhere": "as refused", "published": "as refused", "state": "as refused", "settled": "as refused",
	"stays": "as refused", "starts": "as refused", "dark": "as refused", "memory": "as refused", "overlap": "as refused",
	"try": "as refused", "may-end": "as refused", "alarm-left": "as refused", "except": "as refused",
	"last":    "scripts of the simulator have times before each line",
	"shuttle": "do HOST move, again and again", "exec": "there is no shell", "connect": "there are no connections", "reset": "as connect",
	"crash-sweep": "crash HOST EFFECTS names the moment",
	"limit-files": "nothing opens files", "small-disk": "disk HOST full", "fill-disk": "as small-disk", "free-disk": "disk HOST good",
	"large-disk": "as free-disk", "freeze-disk": "disk HOST hangs", "thaw-disk": "as free-disk",
	"state-disk": "as small-disk", "freeze-state": "as freeze-disk",
	"deaf-log": "the core writes no log", "heard-log": "as deaf-log",
	"config": "configure HOST SERVICE pref=NUMBER; there are no files", "config-half": "as config", "config-back": "as config",
	"peer-garbage": "bytes are the codec's business, and that is fuzzed", "peer-storm": "as peer-garbage",
	"peer-forge": "as peer-garbage: medium/signed", "peer-newer": "upgrade HOST", "peer-leave": "as peer-garbage",
	"peer-purge": "purge NODE ROUTER", "peer-silence": "no router of its network fights with numbers: medium/ospf/opaque",
	"peer-mimic": "as peer-garbage: medium/ospf/opaque", "genuine": "as refused",
}

// TestOneVocabulary: a fault has one name. Each verb of srr-lab fault and of these scripts means the same in the
// simulator, or has a documented reason for its absence.
func TestOneVocabulary(t *testing.T) {
	for i := range lab.Verbs {
		name := lab.Verbs[i].Name()
		if why, only := vocabulary.LabOnly[name]; vocabulary.Understands(name) == only || only && why == "" {
			t.Errorf("srr-lab fault %s: the simulator understands it: %v; listed as of the lab only: %v", name, vocabulary.Understands(name), only)
		}
	}
	for name := range verbs {
		if why, only := labOnlyVerbs[name]; vocabulary.Understands(name) == only || only && why == "" {
			t.Errorf("%s: the simulator understands it: %v; listed as of the lab only: %v", name, vocabulary.Understands(name), only)
		}
	}
	for name := range labOnlyVerbs {
		if _, known := verbs[name]; !known {
			t.Errorf("%s is listed, and no word", name)
		}
	}
	for name, why := range vocabulary.SimulatorOnly {
		for i := range lab.Verbs {
			if lab.Verbs[i].Name() == name {
				t.Errorf("the lab has %s, which is listed as of the simulator only", name)
			}
		}
		if !vocabulary.Understands(name) || strings.TrimSpace(why) == "" {
			t.Errorf("%s is listed, and no word of the simulator", name)
		}
	}
}
