package bench

import "testing"

func TestSteal(t *testing.T) {
	before, err := parseProcessorTimes("cpu  100 1 50 800 2 0 7 40 30 0\ncpu0 50 1 25 400 1 0 3 20 15 0\n")
	after, err2 := parseProcessorTimes("cpu  130 1 60 930 2 0 7 70 55 0\n")
	if got := after.stealSince(before); err != nil || err2 != nil || got != 15 {
		t.Errorf("steal %v %%, want 15: %v, %v", got, err, err2)
	}
	if got := after.stealSince(after); got != 0 {
		t.Errorf("steal %v %% in no time", got)
	}
	if _, err := parseProcessorTimes("cpu  1 2 3\n"); err == nil {
		t.Error("a short line was taken")
	}
	if now, err := readProcessorTimes(); err != nil || now.all == 0 {
		t.Errorf("this machine: %+v, %v", now, err)
	}
}
