package frrcheck

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"srr/internal/doctor"
)

// protected is the score at or below which a process is among the OOM killer's last victims (proc(5), oom_score_adj:
// −1000 to 1000).
const protected = -500

// watched are the processes whose death takes this host's services down.
var watched = []string{"ospfd", "zebra", "bfdd"}

// readScores finds the watched processes of this network namespace, and this one.
func readScores(scores map[string]int, unread map[string]error) {
	read := func(name, dir string) {
		if err := readScore(scores, name, dir); err != nil {
			unread["oom_score_adj of "+name] = err
		}
	}
	read("srrd", "/proc/self")
	ns, err := os.Readlink("/proc/thread-self/ns/net")
	if err != nil {
		unread["network namespace"] = err
		return
	}
	dirs, _ := filepath.Glob("/proc/[0-9]*")
	for _, dir := range dirs {
		comm, err := os.ReadFile(filepath.Join(dir, "comm"))
		if err != nil || !slices.Contains(watched, strings.TrimSpace(string(comm))) {
			continue // it may have ended meanwhile
		}
		if its, err := os.Readlink(filepath.Join(dir, "ns/net")); err == nil && its == ns {
			read(strings.TrimSpace(string(comm)), dir)
		}
	}
}

// readScore reads the score in a directory of /proc. Of several processes with one name, the highest score counts.
func readScore(scores map[string]int, name, dir string) error {
	text, err := os.ReadFile(filepath.Join(dir, "oom_score_adj"))
	if err != nil {
		return err
	}
	score, err := strconv.Atoi(strings.TrimSpace(string(text)))
	if err != nil {
		return err
	}
	if highest, found := scores[name]; !found || score > highest {
		scores[name] = score
	}
	return nil
}

// ScoreFinding names the findings about the OOM killer.
const ScoreFinding = "oom-score"

func memoryChecks(f Facts, _ Expect) []doctor.Finding {
	var all []doctor.Finding
	for _, name := range slices.Sorted(maps.Keys(f.Host.Scores)) {
		unit, gain := "frr.service", "the OOM killer picks another process first; without "+name+", every service fails over from this host"
		switch name {
		case "srrd":
			unit, gain = "srrd.service", "the OOM killer picks another process first; srrd resets the score for the processes that it starts"
		case "bfdd":
			gain = "the OOM killer picks another process first; without bfdd, the routers drop this host if they use BFD"
		}
		v := f.Host.Scores[name]
		all = append(all, grade(v <= protected, doctor.Warn, doctor.Finding{
			Name: ScoreFinding, On: name, Is: strconv.Itoa(v), Want: fmt.Sprintf("%d or less", protected),
			Lines: []string{
				"# shell:", "mkdir -p /etc/systemd/system/" + unit + ".d",
				"printf '[Service]\\nOOMScoreAdjust=-900\\n' > /etc/systemd/system/" + unit + ".d/memory.conf",
				"systemctl daemon-reload", "choom --adjust -900 --pid $(pidof " + name + ") # now, without a restart",
			},
			Gain: gain,
		}))
	}
	return all
}
