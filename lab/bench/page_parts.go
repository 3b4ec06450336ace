package bench

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"srr/internal/base/version"
	"srr/lab/diskbench"
)

//go:embed machine.sh
var machineScript string

func describeMachine(ctx context.Context, o PageOptions) (string, error) {
	cmd := exec.CommandContext(ctx, "sh", "-ec", machineScript, "machine", o.System, version.Version())
	cmd.Stderr = o.Log
	out, err := cmd.Output()
	return string(out), err
}

// measurePings runs the cases of the matrix that are too short for the TCP clients.
func measurePings(ctx context.Context, o PageOptions) (string, error) {
	rows := map[string]string{"power-off": rowTuned, "lan-planned-move": "planned move on a LAN, defaults"}
	out := filepath.Join(pageLogs, "pings.json")
	if err := os.RemoveAll(out); err != nil {
		return "", err
	}
	results, err := Run(ctx, Options{
		SRRD: o.SRRD, Out: out, Log: o.Log,
		Cases: slices.Collect(maps.Keys(rows)), Timers: []string{"bfd20"}, N: o.trials(10),
	})
	if results == nil {
		return "", err
	}
	table := tableHead("milliseconds", "n", "median", "maximum")
	for _, e := range results.Entries {
		if row, wanted := rows[e.Case]; wanted {
			table += tableRow(row, fmt.Sprint(e.N), whole(e.MedianMS), whole(e.MaxMS))
		}
	}
	return table, err
}

func measureMirror(ctx context.Context, o PageOptions) (string, error) {
	rows := map[string]string{
		"commit":     "commits per second",
		"far-commit": "the same, 2 ms round trip between replicas",
		"randwrite":  "random writes per second",
		"randread":   "random reads per second",
		"seqwrite":   "sequential writes, MiB/s",
		"seqread":    "sequential reads, MiB/s",
	}
	table := tableHead("load", "SRR", "QEMU quorum", "QEMU NBD server", "bare device")
	err := diskbench.Run(ctx, diskbench.Options{
		SRRD: o.SRRD, SlowDisk: o.SlowDisk, Out: o.Log, Dir: "/var/tmp", Logs: filepath.Join(pageLogs, "mirror"),
		Rows: slices.Collect(maps.Keys(rows)), Rounds: o.trials(3), Time: time.Second,
		Measured: func(row string, srr, peer, floor, bare float64) {
			table += tableRow(rows[row], whole(srr), whole(peer), whole(floor), whole(bare))
		},
	})
	return table, err
}

// restSeconds is the period of the garbage collector.
const restSeconds = 120

func measureCostAtRest(ctx context.Context, o PageOptions) (string, error) {
	clusters := []struct {
		row string
		key restKey
	}{
		{"one on a LAN, without a check", restKey{services: 1, seconds: restSeconds, check: "none", lan: true}},
		{"1,000 on OSPF, each with an ICMP check every 10 s", restKey{services: 1000, seconds: restSeconds, check: "icmp"}},
	}
	rows := make([]string, len(clusters))
	errs := make([]error, len(clusters))
	var running sync.WaitGroup
	for k, c := range clusters {
		running.Go(func() {
			r, err := measureRest(ctx, RestOptions{SRRD: o.SRRD}, c.key)
			errs[k] = err
			if err == nil {
				rows[k] = tableRow(c.row, fmt.Sprintf("%.1f", r.CPUPercent), whole(r.MemoryMB))
			}
		})
	}
	running.Wait()
	return tableHead("services", "CPU, % of a core", "memory, MiB") + strings.Join(rows, ""), errors.Join(errs...)
}

func whole(x float64) string { return fmt.Sprintf("%.0f", x) }
