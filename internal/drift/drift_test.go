package drift

import (
	"slices"
	"testing"
	"time"
)

func version(digest string, modified int64) *Manifest {
	file := Entry{Type: File, Digest: digest, Modified: modified}
	return &Manifest{Include: []string{"/a"}, Entries: map[string]Entry{"/a": file}}
}

func account(ids string) *Manifest {
	return &Manifest{Entries: map[string]Entry{"user db": {Type: Account, Attributes: ids}}}
}

func TestCompare(t *testing.T) {
	x := version("x", 1)
	lacking := &Manifest{Include: []string{"/a"}}
	dropIn := &Manifest{DropIns: []string{"/a"}, Entries: x.Entries}
	for name, c := range map[string]struct {
		manifests Manifests
		want      string
	}{
		"a later copy":    {Manifests{"n1": x, "n2": version("x", 2)}, ""},
		"one node":        {Manifests{"n1": lacking}, ""},
		"not examined":    {Manifests{"n1": x, "n2": {}}, ""},
		"excluded on one": {Manifests{"n1": x, "n2": {Include: x.Include, Exclude: []string{"/*"}}}, ""},
		"same time":       {Manifests{"n1": x, "n2": version("y", 1)}, "/a differs between n1 and n2"},
		"missing":         {Manifests{"n1": x, "n2": lacking}, "/a exists on n1, but not on n2"},
		"drop-in":         {Manifests{"n1": {}, "n2": dropIn}, "/a exists on n2, but not on n1"},
		"mistyped":        {Manifests{"n1": lacking, "n2": lacking}, "/a exists on no node"},
		"a late copy of the old version": {
			Manifests{"n1": x, "n2": version("y", 2), "n3": version("x", 3)},
			"/a differs between n1+n3 and n2, and is newer on n2",
		},
		"IDs": {
			Manifests{"n1": account("UID 1"), "n2": account("UID 2")},
			"user db has UID 1 on n1, but UID 2 on n2",
		},
		"a fault is no absence": {
			Manifests{"n1": x, "n2": {Include: x.Include, Fault: "it hangs"}},
			"the files are not compared on n2: it hangs",
		},
	} {
		got := ""
		for _, f := range Compare(c.manifests) {
			got += f.Text
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestDifferenceLastsAfterRolloutOrPatchRun(t *testing.T) {
	different := Manifests{"n1": version("x", 1), "n2": version("y", 2)}
	for serviced, want := range map[time.Duration]time.Duration{
		0: RolloutTime, time.Hour: time.Hour + RolloutTime, 24 * time.Hour: PatchRunTime,
	} {
		var tracker Tracker
		for age := time.Duration(0); age <= want; age += time.Minute {
			tracker.Observe(time.Hour+age, Observation{Manifests: different, IsServiced: age <= serviced})
			if tracker.IsLasting != (age == want) {
				t.Fatalf("serviced for %v: IsLasting is %v after %v, want it from %v", serviced, tracker.IsLasting, age, want)
			}
		}
	}
}

func TestSilentNodeIsReportedOnlyWithTheKey(t *testing.T) {
	for m, want := range map[*Manifest][]int{version("x", 1): {0, 1}, account("UID 1"): {0, 0}} {
		var tracker Tracker
		var got []int
		for _, now := range []time.Duration{time.Hour, time.Hour + ReportTime} {
			tracker.Observe(now, Observation{Manifests: Manifests{"n1": m}, Silent: []string{"n2"}})
			got = append(got, len(tracker.Findings))
		}
		if !slices.Equal(got, want) {
			t.Errorf("with files %v: got %v findings, want %v", m.Include, got, want)
		}
	}
}
