package platformtest

import (
	"context"
	"syscall"
	"time"

	"srr/internal/base/subprocess"
	"srr/internal/journal"
	"srr/internal/lease"
	"srr/internal/lease/storagewitness"
)

// Fault is the state of a disk, or of the path to a storage witness. The zero value is healthy.
type Fault struct {
	Delay time.Duration // of each access
	Hung  bool
	Full  bool // of a disk: each write fails
}

// accessTime is how long each access takes at least.
const accessTime = time.Millisecond

// SetDisk breaks or repairs the disk of the core's state and the votes.
func (h *Host) SetDisk(f Fault) {
	defer h.world.lock()()
	h.disk = f
	h.repaired.broadcast()
}

// access waits as a fault demands, and returns the fault that was in force.
func (p *Process) access(fault *Fault) (Fault, error) {
	for {
		unlock := p.lock()
		f := *fault
		repaired := p.host.repaired.next()
		unlock()
		if !f.Hung {
			return f, p.sleep(context.Background(), accessTime+f.Delay)
		}
		select {
		case <-repaired:
		case <-p.killed:
			return f, errKilled
		}
	}
}

func (p *Process) isDead() bool {
	defer p.lock()()
	return p.dead
}

// stateDisk implements journal.Disk. What was not synced is lost with the process. After that, all calls succeed without
// an effect, so that the goroutines of the process can end.
type stateDisk struct {
	journal.OSDisk
	process *Process
}

func (d stateDisk) Append(path string) (journal.File, error) { return d.open(path, d.OSDisk.Append) }

func (d stateDisk) Create(path string) (journal.File, error) { return d.open(path, d.OSDisk.Create) }

func (d stateDisk) open(path string, open func(string) (journal.File, error)) (_ journal.File, err error) {
	f := &stateFile{process: d.process}
	if !d.process.isDead() {
		f.file, err = open(path)
	}
	if err != nil {
		return nil, err
	}
	return f, nil
}

func (d stateDisk) Replace(from, to string) error {
	if d.process.isDead() {
		return nil
	}
	return d.OSDisk.Replace(from, to)
}

func (d stateDisk) Remove(path string) {
	if !d.process.isDead() {
		d.OSDisk.Remove(path)
	}
}

func (d stateDisk) Spill(path string, content []byte) {
	if !d.process.isDead() {
		d.OSDisk.Spill(path, content)
	}
}

type stateFile struct {
	process  *Process
	file     journal.File // nil: the process was dead
	unsynced []byte
}

func (f *stateFile) Write(b []byte) (int, error) {
	f.unsynced = append(f.unsynced, b...)
	return len(b), nil
}

func (f *stateFile) Sync() error {
	written := f.unsynced
	f.unsynced = nil
	fault, _ := f.process.access(&f.process.host.disk) // it fails only for a dead process
	switch {
	case f.process.isDead():
		return nil
	case fault.Full && len(written) > 0:
		return syscall.ENOSPC
	}
	_, err := f.file.Write(written)
	return err
}

func (f *stateFile) Close() error {
	if f.file == nil {
		return nil
	}
	return f.file.Close()
}

// Storage is a host's path to the storage witness, which is a plain file. It shares nothing with the network, like a SAN.
type Storage struct {
	Fault
	// Redirect returns the file that the host reaches under a path; nil: that one.
	Redirect func(path string) string
}

// SetStorage changes the path to the storage witness.
func (h *Host) SetStorage(s Storage) {
	defer h.world.lock()()
	h.storage = s
	h.repaired.broadcast()
}

type storageWorker struct {
	storagewitness.Worker
	process *Process
}

func (p *Process) storageWorkers(subprocess.Resident) storagewitness.Starter {
	return func(ctx context.Context, device string) (storagewitness.Worker, error) {
		w, err := storagewitness.PlainFiles(ctx, device)
		return storageWorker{Worker: w, process: p}, err
	}
}

func (w storageWorker) Perform(job *storagewitness.Job) (lease.StorageResponse, error) {
	h := w.process.host
	if _, err := w.process.access(&h.storage.Fault); err != nil {
		return lease.StorageResponse{}, err
	}
	unlock := w.process.lock()
	h.countRequest("storage witness")
	redirect := h.storage.Redirect
	unlock()
	own := *job
	if redirect != nil {
		own.Device = redirect(job.Device)
	}
	return w.Worker.Perform(&own)
}
