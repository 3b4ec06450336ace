package backend

import (
	"net/http"
	"os"
	"runtime"
	"syscall"
	"time"
)

var startedAt = time.Now()

// Metric is a process metric.
type Metric struct {
	Name  string  `json:"name"`
	Kind  string  `json:"kind"` // gauge or counter
	Help  string  `json:"help"`
	Value float64 `json:"value"`
}

// Process returns the metrics of this process, under the standard Prometheus names.
func Process() []Metric {
	all := []Metric{
		{"process_start_time_seconds", "gauge", "Start time of the process.", float64(startedAt.UnixMilli()) / 1000},
		{"go_goroutines", "gauge", "Goroutines of the process.", float64(runtime.NumGoroutine())},
	}
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	all = append(
		all,
		Metric{"go_memstats_heap_inuse_bytes", "gauge", "Memory of the heap that is in use.", float64(m.HeapInuse)},
		Metric{"go_memstats_sys_bytes", "gauge", "Memory that the process has obtained from the system.", float64(m.Sys)},
	)
	var u syscall.Rusage
	if syscall.Getrusage(syscall.RUSAGE_SELF, &u) == nil {
		cpu := time.Duration(u.Utime.Nano() + u.Stime.Nano())
		all = append(all, Metric{"process_cpu_seconds_total", "counter", "CPU time of the process.", cpu.Seconds()})
	}
	if files, err := os.ReadDir("/proc/self/fd"); err == nil {
		all = append(all, Metric{"process_open_fds", "gauge", "Files that the process has open.", float64(len(files))})
	}
	return all
}

func (s *Server) process(w http.ResponseWriter, r *http.Request) {
	s.opt.API.Respond(w, r, Process(), nil)
}
