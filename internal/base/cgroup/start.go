package cgroup

import (
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync"
)

// scoreFile holds this process's adjustment for the OOM killer (proc(5), oom_score_adj).
const scoreFile = "/proc/self/oom_score_adj"

// usualScore is the default adjustment of a process.
const usualScore = 0

// forking is held while this process has given up its OOM protection.
var forking sync.Mutex

// Start starts a command with the default CPU priority and OOM score. The daemon's own are meant for it alone.
func Start(cmd *exec.Cmd) error { return startWith(usualScore, cmd) }

// startWith starts a command with at least that OOM score. If children inherited a lower one, the kernel would kill
// every other process before a service that exhausts memory. A child's score cannot be set before it runs, so this
// process raises its own while it forks.
func startWith(score int, cmd *exec.Cmd) error {
	forking.Lock()
	defer forking.Unlock()
	text, err := os.ReadFile(scoreFile)
	if own, perr := strconv.Atoi(strings.TrimSpace(string(text))); err == nil && perr == nil && own < score {
		if os.WriteFile(scoreFile, []byte(strconv.Itoa(score)), 0) == nil {
			defer os.WriteFile(scoreFile, text, 0)
		}
	}
	return startUnprioritized(cmd)
}
