package daemontest

import (
	"bytes"
	"encoding/base64"
	"os"
	"path/filepath"
	"time"

	"srr/internal/lease"
)

// race is what the disks say about a pair with a storage witness.
type race struct {
	// winner is the server that continues alone; nil: both vote.
	winner *member
	// isWrong means that the manual lets the other server win, so that the result excuses nothing.
	isWrong bool
	stored  [2]storedVoters
	// cannotTestPort has the servers that knew no third host when they were last in contact.
	cannotTestPort map[*member]bool
}

// storedVoters is the set of voters on the disk of a server.
type storedVoters struct {
	lease.Set
	fileSize int64
}

func (v *storedVoters) refresh(m *member) {
	const headKey = `"lease/":"`
	path := filepath.Join(m.Dir, "state", "votes", "state.jsonl")
	if info, err := os.Stat(path); err != nil || info.Size() == v.fileSize {
		return
	}
	content, err := os.ReadFile(path)
	at := bytes.LastIndex(content, []byte(headKey))
	if err != nil || at < 0 {
		return
	}
	value, _, _ := bytes.Cut(content[at+len(headKey):], []byte(`"`))
	encoded, _ := base64.StdEncoding.AppendDecode(nil, value) // a partial write fails below
	if head, err := lease.DecodeHead(encoded); err == nil {
		*v = storedVoters{Set: head.Set, fileSize: int64(len(content))}
	}
}

func (j *judge) noteRace() {
	if j.site.Voters != StorageWitness {
		return
	}
	if first, second := j.site.servers[0], j.site.servers[1]; !j.contact(first, second).noRoute.holds {
		j.race.cannotTestPort = map[*member]bool{first: j.knowsNoThirdHost(first), second: j.knowsNoThirdHost(second)}
	}
	var latest lease.Set
	for i, m := range j.site.servers {
		j.race.stored[i].refresh(m)
		if set := j.race.stored[i].Set; set.Version > latest.Version {
			latest = set
		}
	}
	winner := j.site.member(latest.Alone())
	if winner != j.race.winner {
		j.site.logf("the server that votes alone is %q", latest.Alone())
		j.race.winner = winner
		j.race.isWrong = winner != nil && j.deservesToWin(j.site.otherServer(winner))
	}
	if winner != nil && !j.isUp(winner) {
		j.race.isWrong = false
	}
}

func (j *judge) canBid(m *member) bool { return j.canWrite(m) && !j.hasFault(m, "storage-hang") }

// hasLostGateway reports a doubt that lowers the standing of a server; see docs/internals/decisions/storage-witness.md.
func (j *judge) hasLostGateway(m *member) bool { return m.gateway.IsValid() && !j.reachesGateway(m) }

// knowsNoThirdHost reports whether a server on a LAN without a gateway has met no client since its boot, so that it
// cannot test its port; see "Limits" in docs/lan.md.
func (j *judge) knowsNoThirdHost(m *member) bool {
	bootedAt := j.hosts[m].down.last
	for _, o := range j.services {
		if o.ran.of(m).last.After(bootedAt) {
			return false
		}
	}
	hasNoGateway := !j.site.Routed && j.site.ManagementGateway
	hasRebooted := !bootedAt.IsZero()
	return hasNoGateway && hasRebooted
}

// deservesToWin follows "One server continues alone" in docs/strict.md: the better path wins, and then the lease.
func (j *judge) deservesToWin(m *member) bool {
	peer := j.site.otherServer(m)
	apart := j.contact(m, peer).noRoute
	raceTime := time.Since(apart.began)
	if !apart.holds || j.hosts[m].silent.heldWithin(raceTime+joinTime) || j.hosts[m].worseOff.heldWithin(raceTime) {
		return false
	}
	if j.hasLostGateway(m) || j.race.cannotTestPort[m] {
		return false
	}
	if j.anyStep(func(s *step) bool { return s.is("edit-exclusion") && s.lastedWithin(raceTime) }) {
		return false // The servers may count different services as strict.
	}
	hasAllLeases := true
	for _, o := range j.services {
		if j.mayHaveFailed(o, m) || j.had(o, m, raceTime, "storage-hang", "disk-hang", "disk-full", "stop-srrd") {
			return false
		}
		if o.strict && o.holder != m {
			hasAllLeases = false
		}
	}
	return hasAllLeases || j.hosts[peer].worseOff.hasHeldFor(raceTime-requestInterval)
}
