package storagewitness

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"

	"golang.org/x/sys/unix"

	"srr/internal/base/memlock"
	"srr/internal/base/subprocess"
	"srr/internal/lease"
)

// Command is the hidden subcommand of srrd that calls Run. Its argument, the device, only serves process lists.
const Command = "storage-witness"

// Run is the helper process. It performs the jobs that arrive on the socket at its standard input, until that is closed.
func Run() error {
	if err := subprocess.AwaitRun(); err != nil {
		return err
	}
	_ = memlock.Lock() // Without it, a stall of the system disk can delay a race.
	if err := subprocess.KeepOnlyFileAccess(); err != nil {
		return err
	}
	subprocess.Ready(slog.Default())
	var s storage
	jobs, responses := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdin)
	for {
		var job Job
		if err := jobs.Decode(&job); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		if err := responses.Encode(s.perform(&job)); err != nil {
			return err
		}
	}
}

// Helpers returns the Starter of helper processes. The template says where they run: its Group, Enclose and Log count.
func Helpers(template subprocess.Resident) Starter {
	return func(ctx context.Context, device string) (Worker, error) {
		ends, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, 0)
		if err != nil {
			return nil, err
		}
		ours, theirs := os.NewFile(uintptr(ends[0]), "helper"), os.NewFile(uintptr(ends[1]), "srrd")
		defer theirs.Close()
		r := template
		r.Name = Command
		r.Purpose = "accesses the storage witness"
		r.Args = []string{Command, device}
		r.NeedsScope = true
		r.Stdin = theirs
		process, err := r.Launch(ctx)
		if err != nil {
			ours.Close()
			return nil, err
		}
		defer process.Close()
		h := &helper{process: process, conn: ours, responses: json.NewDecoder(ours)}
		err = process.Unenclosed
		if err == nil {
			err = process.Run(ctx)
		}
		if err != nil {
			h.Stop()
			return nil, err
		}
		return h, nil
	}
}

// helper is the Worker that srrd uses.
type helper struct {
	process   *subprocess.Launched
	conn      *os.File
	responses *json.Decoder
}

func (h *helper) Perform(job *Job) (resp lease.StorageResponse, err error) {
	if err = json.NewEncoder(h.conn).Encode(job); err == nil {
		err = h.responses.Decode(&resp)
	}
	if err != nil {
		return resp, fmt.Errorf("its helper process has exited: %w", err)
	}
	return resp, nil
}

func (h *helper) Stop() <-chan struct{} {
	h.conn.Close()
	return h.process.Kill()
}
