package config

import (
	"fmt"
	"time"
)

// WeightSection is one entry of weights: one of command and file.
type WeightSection struct {
	// The program, with arguments. Exit code 0 is success. Any other exit code, a timeout, or a program that cannot be run is a failure.
	Command []string `yaml:"command"`
	// A file that begins with an integer, which is multiplied by the weight and added to the preference. A missing or empty file is 0.
	File string `yaml:"file" is:"path"`
	// A positive weight is added to the preference while the program succeeds, a negative one while it fails.
	Weight int `yaml:"weight" need:"required" min:"-65535" max:"65535"`
	// Invert the sign of the weight.
	Reverse bool `yaml:"reverse"`
	// How often the program is run, or the file is read.
	Interval time.Duration `yaml:"interval" min:"100ms" max:"24h"`
	// A program that takes longer than this counts as failed.
	Timeout time.Duration `yaml:"timeout" min:"10ms" max:"1h"`
	// Number of consecutive failures that change the preference. The first result after srrd starts counts immediately.
	Fall int `yaml:"fall" min:"1" max:"100"`
	// Number of consecutive successes that change the preference back.
	Rise int `yaml:"rise" min:"1" max:"100"`
}

func (w *WeightSection) setDefaults() {
	*w = WeightSection{Interval: time.Second, Timeout: 3 * time.Second, Fall: 1, Rise: 1}
}

// Weight is a probe that changes the preference of a service.
type Weight WeightSection

func (v *validator) weights(s *ServiceSection, out *Service) {
	for _, w := range s.Weights {
		switch command, file := v.has(&w.Command), v.has(&w.File); {
		case command && file:
			v.failAt(v.where(&w.File), "write two entries", "a weight has a command or a file, not both")
		case command:
			v.program(&w.Command, w.Command)
		case !file && !v.partial[w]:
			v.failAt(v.where(w, &s.Weights), "give it a command or a file", "the weight has neither a command nor a file")
		}
		out.Weights = append(out.Weights, Weight(*w))
		out.Weighted = true
	}
}

// String is the canonical text form.
func (w Weight) String() string {
	text := quoted(w.Command)
	if w.File != "" {
		text = fmt.Sprintf("file %q", w.File)
	}
	text += fmt.Sprintf(", weight %d", w.Weight)
	if w.Reverse {
		text += ", reverse"
	}
	return text + fmt.Sprintf(", interval %s, timeout %s, fall %d, rise %d", DurationText(w.Interval), DurationText(w.Timeout), w.Fall, w.Rise)
}
