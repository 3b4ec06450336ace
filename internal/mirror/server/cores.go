package server

import (
	"runtime"
	"runtime/metrics"
	"time"

	"golang.org/x/sys/unix"
)

// A request passes through several goroutines. While the scheduler has idle processors, each step wakes a thread,
// which costs more than the step. So the process has only as many as its load needs.

const (
	coresEvery = 250 * time.Millisecond
	// busyShare is the load of its processors above which the process takes twice as many.
	busyShare = 0.8
	// manyBlocked threads in system calls mean a device without AIO. Each such call holds a processor for a while.
	manyBlocked   = 4
	blockedMetric = "/sched/goroutines/not-in-go:goroutines"
)

// coresFor returns the next value of GOMAXPROCS. load is in CPUs.
func coresFor(now, most int, load float64, blocked uint64) int {
	switch {
	case load > busyShare*float64(now), blocked >= manyBlocked:
		return min(2*now, most)
	case load < busyShare*float64(now-1)*3/4:
		return now - 1
	}
	return now
}

// fitCores keeps GOMAXPROCS at what the load needs, up to its value at the start. It never returns.
func fitCores() {
	cores, most := 1, runtime.GOMAXPROCS(1)
	blocked := []metrics.Sample{{Name: blockedMetric}}
	for at, used := time.Now(), cpuTime(); most > 1; {
		time.Sleep(coresEvery)
		metrics.Read(blocked)
		now, total := time.Now(), cpuTime()
		cores = coresFor(cores, most, float64(total-used)/float64(now.Sub(at)), blocked[0].Value.Uint64())
		runtime.GOMAXPROCS(cores)
		at, used = now, total
	}
}

func cpuTime() time.Duration {
	var t unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_PROCESS_CPUTIME_ID, &t) // every Linux has that clock
	return time.Duration(t.Nano())
}
