package command_test

import (
	"reflect"
	"testing"

	"srr/internal/api"
	"srr/internal/api/command"
)

// TestEveryCommandHasAForm, in which a user can give all that the command needs.
func TestEveryCommandHasAForm(t *testing.T) {
	for _, s := range command.All {
		isForRoot := s.Words == "mirror restore" // the API refuses it from the console
		if len(s.Forms) == 0 && !isForRoot {
			t.Errorf("%s has no form", s.Words)
		}
		if s.Help.Short == "" || s.Help.Long == "" || s.Help.Example == "" {
			t.Errorf("%s lacks help", s.Words)
		}
	}
	for f := range command.Forms() {
		if f.Title == "" {
			t.Errorf("the form %s has no title", f.Name)
		}
		for name := range f.Fixed {
			if f.Param(name) == nil {
				t.Errorf("the form %s fixes %s, which is no parameter", f.Name, name)
			}
		}
		for _, p := range f.Params {
			_, fixed := f.Fixed[p.Name]
			inForm := p.Subject || p.Label != "" || p.Derive != nil || fixed || p.Kind == command.File // The editor gives the file.
			isOnlyInCLI := p.Name == "prune" || p.Name == "for_reboot"                                 // a form cannot wait for the verdict on a reboot
			choosesMeaning := p.Kind == command.Switch && p.Flag != "" && !p.Hidden && p.Name != command.Confirmed && !isOnlyInCLI
			if (p.Mandatory() || choosesMeaning) && !inForm {
				t.Errorf("the form %s lacks %s", f.Name, p.Name)
			}
		}
	}
}

// TestEveryFlagReachesTheRequest notices a parameter that Build does not read.
func TestEveryFlagReachesTheRequest(t *testing.T) {
	sample := func(p *command.Param) string {
		switch {
		case p.Kind == command.Time:
			return "2030-01-01T00:00:00Z"
		case p.Kind == command.Duration:
			return "10s"
		case p.Name == "size":
			return "1GiB"
		}
		return "a=b"
	}
	for _, declared := range command.All {
		s := *declared
		s.Check = nil
		plain, err := s.Build(nil)
		if err != nil {
			t.Fatalf("%s: %v", s.Words, err)
		}
		for _, p := range s.Params {
			typed := p.Arg != "" || p.Flag != "" || p.FlagPerValue != nil
			if !typed || p.Kind == command.File || p.Name == "none" { // --none only permits an empty list
				continue
			}
			with, err := s.Build(command.Values{p.Name: {sample(&p)}})
			if err != nil || reflect.DeepEqual(with, plain) {
				t.Errorf("%s ignores %s: %v", s.Words, p.Name, err)
			}
		}
	}
}

func TestFormOfARequest(t *testing.T) {
	for want, change := range map[string]api.Change{
		"End maintenance":     &api.Request{Verb: api.Maintenance},
		"Drain":               &api.Request{Verb: api.Drain, StopRest: true},
		"Verify":              &api.MirrorChange{Do: api.MirrorVerify, Service: "disk"},
		"Resolve differences": &api.MirrorChange{Do: api.MirrorVerify, Service: "disk", Keep: "n1"},
		"Stop verification":   &api.MirrorChange{Do: api.MirrorStopVerify, Service: "disk"},
		"Replace voter":       &api.VoterChange{Old: "pi", New: "pi"},
		"Set voters":          &api.VoterChange{Voters: []string{"n1", "n2", "n3"}},
		"Recover quorum":      &api.VoterChange{Recover: true},
		"Power on":            &api.FenceRequest{Node: "n2", On: true},
		"Finish the rotation": &api.SharedChange{Do: api.SharedRotateCA, Finish: true},
	} {
		if f, _ := command.FormOf(change); f == nil || f.Title != want {
			t.Errorf("%s: %+v, want %s", change.CommandLine(), f, want)
		}
	}
	if f, _ := command.FormOf(&api.Request{Verb: "explode"}); f != nil {
		t.Errorf("an unknown verb has the form %s", f.Name)
	}
}
