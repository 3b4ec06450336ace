//go:build lab

package faults

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"srr/lab/labtest"
)

// verb is a script command other than the faults of the lab.
type verb struct {
	least, most int // arguments; most -1: any number
	run         func(r *run, ctx context.Context, args []string, want string) error
}

var verbs map[string]verb

func init() {
	verbs = map[string]verb{
		// Operator commands. do HOST VERB…: srrctl on that host.
		"do":      {2, -1, (*run).operate},
		"refused": {2, -1, (*run).refused}, // refused HOST VERB… : TEXT
		"try":     {2, -1, (*run).try},     // try HOST VERB…: a command that may be refused
		"see":     {2, -1, (*run).see},     // see HOST VERB… : TEXT, within outputTimeout
		"unseen":  {2, -1, (*run).unseen},  // unseen HOST VERB… : TEXT, which disappears within outputTimeout
		"exec":    {2, -1, (*run).exec},    // exec NODE SHELL…
		// Faults of services.
		"behave": {4, 4, (*run).behave}, // behave HOST SERVICE PRIMITIVE fail|hang|slow|recall|lie|unknown|ok
		"die":    {2, 2, (*run).die},    // die HOST SERVICE: its processes are killed
		// Expectations.
		"on":        {2, 2, (*run).on},        // on SERVICE HOST
		"elsewhere": {2, 2, (*run).elsewhere}, // elsewhere SERVICE HOST: runs, but not there
		"nowhere":   {1, 1, (*run).nowhere},   // nowhere SERVICE
		"published": {1, 1, (*run).published}, // published SERVICE: in the external registry, by its holder
		"state":     {3, -1, (*run).state},    // state HOST SERVICE STATE
		"settled":   {0, 0, (*run).settled},   // every service runs once, and all nodes know each other
		"stays":     {2, 2, (*run).stays},     // stays SERVICE|all DURATION: where it is
		"last":      {1, 1, (*run).last},      // last DURATION: waits for a fault to take effect, or for routers to come up
		"starts":    {2, 2, (*run).started},   // starts SERVICE N: at most N starts since the beginning
		"dark":      {2, 2, (*run).darkFor},   // dark SERVICE DURATION: the client's maximum outage
		"memory":    {2, 2, (*run).memory},    // memory HOST MB: that srrd uses, at most
		"overlap":   {0, 0, func(r *run, _ context.Context, _ []string, _ string) error { r.overlap = true; return nil }},
		"may-end":   {1, -1, (*run).mayEnd}, // may-end HOST…: srrd there
		"except":    {1, 1, (*run).exempt},  // except RULE : REASON, a rule of package statuscheck
		"alarm-left": {0, 0, func(r *run, _ context.Context, _ []string, want string) error {
			r.alarms = append(r.alarms, want)
			return nil
		}},
		// Compound faults.
		"flap":         {3, 3, (*run).flap},        // flap NODE LINK TIMES, at 10 Hz
		"shuttle":      {5, 5, (*run).shuttle},     // shuttle UNIT SERVICE HOST HOST TIMES: moves it to one and to the other in turn
		"crash-loop":   {3, 3, (*run).crashLoop},   // crash-loop HOST TIMES PAUSE: kill -9 srrd
		"crash-sweep":  {2, 2, (*run).crashSweep},  // crash-sweep UNIT SERVICE: kill -9 srrd at many points of a move
		"connect":      {1, 1, (*run).connect},     // connect SERVICE: the client opens a connection and keeps it
		"reset":        {1, 1, (*run).reset},       // reset DURATION: the connection ends within that time
		"limit-files":  {2, 2, (*run).limitFiles},  // limit-files HOST MORE: srrd may open so many more
		"small-disk":   {2, 2, (*run).smallDisk},   // small-disk HOST SIZE: for srrd's state
		"fill-disk":    {1, 1, (*run).fillDisk},    // fill-disk HOST
		"free-disk":    {1, 1, (*run).freeDisk},    // free-disk HOST
		"large-disk":   {1, 1, (*run).largeDisk},   // large-disk HOST: ends small-disk
		"deaf-log":     {1, 1, (*run).deafLog},     // deaf-log HOST: srrd is started again with a full pipe as its output
		"heard-log":    {1, 1, (*run).heardLog},    // heard-log HOST: ends deaf-log
		"config":       {2, -1, (*run).configure},  // config HOST FROM=TO: changes srr.yaml, not yet loaded
		"config-half":  {1, 1, (*run).halve},       // config-half HOST: half the file is lost
		"config-back":  {1, 1, (*run).restore},     // config-back HOST
		"state-disk":   {1, 1, (*run).stateDisk},   // state-disk HOST: a separate file system for srrd's state
		"freeze-state": {1, 1, (*run).freezeState}, // freeze-state HOST: that file system hangs
		"freeze-disk":  {1, 1, (*run).freezeDisk},  // freeze-disk HOST: a file system at /run/frozen that hangs
		"thaw-disk":    {1, 1, (*run).thawDisk},    // thaw-disk HOST: ends freeze-state and freeze-disk
		"peer-garbage": {2, 2, (*run).peerGarbage}, // peer-garbage ROUTER N: floods N malformed records
		"peer-storm":   {2, 2, (*run).peerStorm},   // peer-storm ROUTER N: floods N LSAs of another opaque type
		"peer-forge":   {2, 2, (*run).peerForge},   // peer-forge ROUTER HOST: floods records in the name of a host
		"peer-newer":   {3, 3, (*run).peerNewer},   // peer-newer ROUTER SERVICE STATE: a node of a future version
		"peer-purge":   {3, 3, (*run).peerPurge},   // peer-purge ROUTER HOST,… DURATION: takes the records of hosts away, each second
		"peer-silence": {3, 3, (*run).peerSilence}, // peer-silence ROUTER HOST,… DURATION: also suppresses LSAs that are flooded again under the same ID
		"peer-mimic":   {3, 3, (*run).peerMimic},   // peer-mimic ROUTER HOST DURATION: floods its records with other bodies, under the same number and checksum
		"genuine":      {2, 2, (*run).genuine},     // genuine NODE HOST: its ospfd holds the host's unaltered records
		"peer-leave":   {1, 1, (*run).peerLeave},   // peer-leave ROUTER: disconnects the scripted router
	}
}

// srrctl runs the operator's program for a host.
func (b *bed) srrctl(ctx context.Context, host string, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, 15*time.Second)
	defer cancel()
	out, err := labtest.SrrctlCommand(ctx, b.l, host, args...).CombinedOutput()
	return string(out), err
}

func (r *run) operate(ctx context.Context, args []string, _ string) error {
	if v := args[1]; v == "shutdown" || v == "detach" {
		r.ended[args[0]] = true
	}
	r.b.history.note("do " + strings.Join(args, " "))
	out, err := r.b.srrctl(ctx, args[0], args[1:]...)
	if err != nil {
		return fmt.Errorf("%w: %s", err, strings.TrimSpace(out))
	}
	return nil
}

func (r *run) try(ctx context.Context, args []string, _ string) error {
	_, err := r.b.srrctl(ctx, args[0], args[1:]...)
	if exit, is := errors.AsType[*exec.ExitError](err); is && exit.ExitCode() == exitRefused {
		return nil
	}
	return err
}

// exitRefused is the exit code of srrctl for a refused command.
const exitRefused = 4

func (r *run) refused(ctx context.Context, args []string, want string) error {
	out, err := r.b.srrctl(ctx, args[0], args[1:]...)
	var exit *exec.ExitError
	switch {
	case err == nil:
		return fmt.Errorf("accepted: %s", out)
	case !errors.As(err, &exit):
		return err
	case !strings.Contains(out, want):
		return fmt.Errorf("refused, but not by %q: %s", want, out)
	}
	return nil
}

func (r *run) see(ctx context.Context, args []string, want string) error {
	return r.awaitOutput(ctx, args, want, true)
}

func (r *run) unseen(ctx context.Context, args []string, want string) error {
	return r.awaitOutput(ctx, args, want, false)
}

// outputTimeout is how long a text may take to appear. Two machines with one router ID need up to four records to
// detect each other, and ospfd retransmits after 5 s.
const outputTimeout = 30 * time.Second

func (r *run) awaitOutput(ctx context.Context, args []string, want string, present bool) error {
	return wait(ctx, outputTimeout, strconv.Quote(want), func() string {
		out, err := r.b.srrctl(ctx, args[0], args[1:]...)
		var exit *exec.ExitError
		if err != nil && !errors.As(err, &exit) {
			return err.Error()
		}
		if strings.Contains(out, want) == present {
			return ""
		}
		return "srrctl says:\n" + out
	})
}

func (r *run) exec(ctx context.Context, args []string, want string) error {
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	out, err := r.b.l.Exec(ctx, args[0], "sh", "-c", strings.Join(args[1:], " "))
	if err == nil && !strings.Contains(out, want) {
		return fmt.Errorf("no %q in: %s", want, out)
	}
	return err
}

func (r *run) behave(_ context.Context, args []string, _ string) error {
	path := r.b.l.Path(args[0], "run", "behave", args[1], args[2])
	if args[3] == "ok" {
		return os.Remove(path)
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	return os.WriteFile(path, []byte(args[3]), 0o644)
}

func (r *run) die(_ context.Context, args []string, _ string) error {
	processes := r.b.processes(args[0])[args[1]]
	if len(processes) == 0 {
		return fmt.Errorf("%s has no process on %s", args[1], args[0])
	}
	for _, p := range processes {
		if err := p.Signal(syscall.SIGKILL); err != nil {
			return err
		}
	}
	return nil
}

func (r *run) mayEnd(_ context.Context, args []string, _ string) error {
	for _, host := range args {
		r.ended[host] = true
	}
	return nil
}
