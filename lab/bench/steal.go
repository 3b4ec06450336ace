package bench

import (
	"errors"
	"fmt"
	"os"

	"srr/lab/trial"
)

// maxDisturbed consecutive trials outlast a burst of steal time, which takes minutes. Without a limit, a machine with
// permanent steal time would never finish.
const maxDisturbed = 50

var errDisturbed = errors.New("one trial after the other had too much steal time")

// undisturbed repeats a trial until it has no more steal time than is allowed.
func (r *runner) undisturbed(once func() (map[string]trial.Sample, float64, error)) (map[string]trial.Sample, error) {
	for range maxDisturbed {
		one, steal, err := once()
		if err != nil || r.o.MaxSteal <= 0 || steal <= r.o.MaxSteal {
			return one, err
		}
		r.printf(" (%s at %.0f%% steal)", shortest(one), steal)
	}
	return nil, errDisturbed
}

// cpuTimes are the ticks of all CPUs since boot, and how many of them the hypervisor stole.
type cpuTimes struct{ all, stolen uint64 }

func readCPUTimes() (cpuTimes, error) {
	stat, err := os.ReadFile("/proc/stat")
	if err != nil {
		return cpuTimes{}, fmt.Errorf("read processor times: %w", err)
	}
	return parseCPUTimes(string(stat))
}

// parseCPUTimes reads the first line of /proc/stat. The times of guests, which follow, are
// part of user and nice already (proc_stat(5)).
func parseCPUTimes(stat string) (cpuTimes, error) {
	var user, nice, system, idle, iowait, irq, softirq, steal uint64
	if _, err := fmt.Sscanf(stat, "cpu %d %d %d %d %d %d %d %d",
		&user, &nice, &system, &idle, &iowait, &irq, &softirq, &steal); err != nil {
		return cpuTimes{}, fmt.Errorf("read processor times from /proc/stat: %w", err)
	}
	return cpuTimes{all: user + nice + system + idle + iowait + irq + softirq + steal, stolen: steal}, nil
}

// stealSince is in percent, as vmstat shows it.
func (p cpuTimes) stealSince(before cpuTimes) float64 {
	return 100 * float64(p.stolen-before.stolen) / float64(max(p.all-before.all, 1))
}
