package quorum

import (
	"fmt"
	"strings"
	"testing"

	"srr/internal/api"
	"srr/internal/lease"
)

// pairSets returns a pair with a storage witness, and its successor after n1 has won a race.
func pairSets() (pair, alone lease.Set) {
	n1, n2 := voter("n1", "10.0.0.1:8444", 1), voter("n2", "10.0.0.2:8444", 2)
	lun := lease.Member{Node: "lun", Device: "/dev/a", StorageID: lease.StorageID{3}}
	return lease.Set{Version: 1, Members: []lease.Member{n1, n2}, Storage: lun}, lease.Set{Version: 2, Members: []lease.Member{n1}, Absent: n2, Storage: lun}
}

func TestNextVotersWithStorage(t *testing.T) {
	pair, alone := pairSets()
	for _, c := range []struct {
		set            *lease.Set
		old, new, want string
	}{
		{&pair, "lun", "lun", "lun/dev/a:0 n1:1 n2:2"},
		{&pair, "lun", "nas=/mnt/a=b", "nas/mnt/a=b:0 n1:1 n2:2"},
		{&pair, "n2", "n3=10.0.0.3", "lun/dev/a:3 n1:1 n3:0"},
		{&pair, "lun", "lun=/dev//b", "write /dev/b"},
		{&alone, "lun", "lun", "lun/dev/a:0 n1:1 n2:0"},
		{&alone, "lun", "pi=10.0.0.3", "pi:0 n1:1 n2:2"},
	} {
		next, err := nextVoters(c.set, nil, &api.VoterChange{Old: c.old, New: c.new})
		got := fmt.Sprint(err)
		for _, m := range next {
			got += fmt.Sprintf(" %s%s:%d", m.Node, m.Device, m.StorageID[0])
		}
		if !strings.HasSuffix(got, " "+c.want) {
			t.Errorf("%s %s: %s, want %s", c.old, c.new, got, c.want)
		}
	}
}

// TestRaceIsNotTheChange: neither a race nor a reunion is reported as the success of an operator's command.
func TestRaceIsNotTheChange(t *testing.T) {
	pair, alone := pairSets()
	readmitted := pair
	readmitted.Storage.StorageID[0]++
	for _, c := range []struct {
		name, new     string
		before, after *lease.Set
		storageWorks  bool
		done, again   bool
	}{
		{"a race", "lun", &pair, &alone, true, false, true},
		{"a reunion, with wiped storage", "lun", &alone, &pair, false, false, true},
		{"a reunion, instead of another path", "lun=/dev/b", &alone, &pair, true, false, true},
		{"intact storage", "lun", &pair, &pair, true, true, true},
		{"new storage", "lun", &pair, &readmitted, false, true, false},
		{"another operator", "lun=/dev/b", &pair, &readmitted, true, false, false},
	} {
		want, err := nextVoters(c.before, nil, &api.VoterChange{Old: "lun", New: c.new})
		done := fulfils(c.after, c.before, want, []lease.VoterStatus{{Member: c.after.Storage, Responding: c.storageWorks}})
		if again := keepsPair(c.after, c.before); err != nil || done != c.done || again != c.again {
			t.Errorf("%s: done %t, again %t, %v", c.name, done, again, err)
		}
	}
}
