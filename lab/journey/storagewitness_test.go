package journey

import (
	"slices"
	"testing"
)

// TestStorageWitnessSetup: the setup makes no witness host a member, and the steps that do are kept for the exchange.
func TestStorageWitnessSetup(t *testing.T) {
	w := new(storageWitness)
	sections, err := w.readSetup("../../docs/postgresql.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, section := range sections {
		for _, step := range section.Steps {
			if slices.Contains(step.Hosts, witness) && section.Title != "Install" {
				t.Errorf("%s: the setup uses the witness host", step.Place)
			}
		}
	}
	if len(w.addHost) < 2 || !slices.Contains(w.addHost[1].Hosts, witness) {
		t.Errorf("the steps for the witness host are %+v, want node add and its join", w.addHost)
	}
}
