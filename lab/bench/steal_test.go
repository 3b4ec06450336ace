package bench

import (
	"io"
	"testing"

	"srr/lab/trial"
)

func TestSteal(t *testing.T) {
	before, err := parseCPUTimes("cpu  100 1 50 800 2 0 7 40 30 0\ncpu0 50 1 25 400 1 0 3 20 15 0\n")
	after, err2 := parseCPUTimes("cpu  130 1 60 930 2 0 7 70 55 0\n")
	if got := after.stealSince(before); err != nil || err2 != nil || got != 15 {
		t.Errorf("steal %v %%, want 15: %v, %v", got, err, err2)
	}
	if got := after.stealSince(after); got != 0 {
		t.Errorf("steal %v %% in no time", got)
	}
	if _, err := parseCPUTimes("cpu  1 2 3\n"); err == nil {
		t.Error("a short line was taken")
	}
	if now, err := readCPUTimes(); err != nil || now.all == 0 {
		t.Errorf("this machine: %+v, %v", now, err)
	}
}

func TestUndisturbed(t *testing.T) {
	for _, c := range []struct {
		name              string
		maxSteal          float64
		disturbed, trials int
		fails             bool
	}{
		{"every trial counts", 0, 3, 1, false},
		{"a burst", 2, 3, 4, false},
		{"steal time all day", 2, 10000, maxDisturbed, true},
	} {
		r, trials := &runner{o: Options{MaxSteal: c.maxSteal, Log: io.Discard}}, 0
		_, err := r.undisturbed(func() (map[string]trial.Sample, float64, error) {
			trials++
			if trials <= c.disturbed {
				return nil, 3, nil
			}
			return nil, 2, nil
		})
		if trials != c.trials || (err != nil) != c.fails {
			t.Errorf("%s: %d trials, want %d: %v", c.name, trials, c.trials, err)
		}
	}
}
