//go:build lab

package shared

import (
	"context"
	"fmt"
	"os"
	"regexp"
	"slices"
	"time"

	"srr/internal/api"
	"srr/lab/labtest"
	"srr/lab/poll"
)

// This file has the hosts of a walk, and their faults.

const leaseTime = 4 * time.Second

var hostNames = []string{n1, n2, n3, "n4", "n5"}

// host is what the operator knows about a machine. Each one only ever joins under its own name.
type host struct {
	installed bool // it has joined, and still has its disks
	witness   bool
	cut       bool
	badDisk   bool
	declared  bool // a command has declared it down, so it stays off until the faults end
	leaving   bool // a command has begun to remove or replace it
	seasoned  bool // it has been a server of a green cluster, so it has definitions
	token     string
}

func hostsThat(is func(name string) bool) []string {
	return slices.DeleteFunc(slices.Clone(hostNames), func(name string) bool { return !is(name) })
}

func (w *walk) isRunning(name string) bool { return w.hosts[name].installed && !w.Lab.Off(name) }

func (w *walk) isRunningServer(name string) bool { return w.isRunning(name) && !w.hosts[name].witness }

func (w *walk) isConnected(name string) bool { return w.isRunning(name) && !w.hosts[name].cut }

func (w *walk) isMember(name string) bool { return w.view.Member(name) != nil }

func (w *walk) isVacant(name string) bool {
	return w.isMember(name) && w.view.Member(name).State == api.MemberVacant
}

func (w *walk) isLost(name string) bool {
	return w.isMember(name) && !w.isVacant(name) && !w.hosts[name].installed
}

func (w *walk) isSpare(name string) bool { return !w.isMember(name) && !w.hosts[name].installed }

func address(name string) string { return "10.71.1." + name[1:] }

// replicaPath is the same on all hosts, and leads to each one's own device.
func (w *walk) replicaPath() string { return w.Lab.Path("cl", "replica") }

// prepare gives a host an empty device, and a small file system for its keys and the history. It leaves the host off.
func (w *walk) prepare(name string) {
	w.hosts[name] = &host{}
	w.blank(name, "cl")
	w.Must(os.MkdirAll(w.pki(name), 0o755))
	w.Exec(name, "mount", "--bind", w.device(name), w.replicaPath())
	w.Exec(name, "sh", "-ec", `cp -a "$0" "$0.seed"; mount -t tmpfs -o size=4m,mode=755 none "$0"; cp -a "$0.seed/." "$0"`, w.pki(name))
	w.powerOff(name)
}

var pathsSection = regexp.MustCompile(`(?m)^paths:.*\n(  .*\n)*`)

func (w *walk) writeMainFile(name, text string) {
	paths := fmt.Sprintf("paths: {state: %s, run: /run/srr, pki: %s}\n", w.Lab.Path(name, "state"), w.pki(name))
	w.Must(os.WriteFile(w.Lab.Path(name, "srr.yaml"), []byte(pathsSection.ReplaceAllString(text, "")+paths), 0o600))
}

func (w *walk) powerOff(name string) {
	if !w.Lab.Off(name) {
		w.Must(w.Lab.PowerOff(name), w.Lab.KillDaemon(name))
	}
	w.hosts[name].cut = false
}

func (w *walk) powerOn(name string) {
	w.Must(w.Lab.PowerOn(name))
	if w.hosts[name].installed {
		w.startDaemon(name)
	}
}

func (w *walk) startDaemon(name string) {
	w.start(name, labtest.Built("srrd"))
	if !w.hosts[name].witness {
		w.Eventually("srrd on "+name, func() bool { return w.snapshot(name).Node != "" })
	}
}

// erase destroys all that a host has stored.
func (w *walk) erase(name string) {
	w.powerOff(name)
	w.repairDisk(name)
	w.Exec(name, "find", w.pki(name), w.Lab.Path(name, "state"), "-mindepth", "1", "-delete")
	w.Must(os.RemoveAll(w.Lab.Path(name, "srr.yaml")))
	w.blank(name)
	w.hosts[name] = &host{token: w.hosts[name].token}
}

// retireFormerMembers erases the hosts whose removal is complete.
func (w *walk) retireFormerMembers() {
	for _, name := range hostNames {
		if h := w.hosts[name]; h.installed && h.leaving && (!w.isMember(name) || w.isVacant(name)) {
			w.note("erase %s, which is no longer a member", name)
			w.erase(name)
		}
	}
}

// join uses up the token of a blank host, and reports whether the host was admitted.
func (w *walk) join(name string) bool {
	h, file := w.hosts[name], w.Lab.Path(name, "srr.yaml")
	w.powerOn(name)
	ctx, cancel := context.WithTimeout(w.Ctx, time.Minute)
	defer cancel()
	_, err := w.Lab.Exec(ctx, name, labtest.Built("srrctl"), "join", h.token, "--dir", w.pki(name), "--config", file, "--no-start")
	h.token = ""
	if err != nil {
		w.note("%s cannot join: %v", name, err)
		w.erase(name)
		return false
	}
	w.note("%s joins", name)
	text, err := os.ReadFile(file)
	w.Must(err)
	w.writeMainFile(name, string(text))
	h.installed, h.witness = true, !regexp.MustCompile(`(?m)^peers:`).Match(text)
	w.startDaemon(name)
	return true
}

func (w *walk) joinVacancy() bool {
	return w.pickHost(w.mayJoin, func(name string) { w.join(name) })
}

func (w *walk) mayJoin(name string) bool {
	return w.hosts[name].token != "" && !w.hosts[name].installed
}

// linger sometimes gives the cluster the time to fail over.
func (w *walk) linger() {
	w.Must(poll.Sleep(w.Ctx, pick(w, []time.Duration{0, leaseTime / 2, 2 * leaseTime})))
}

func (w *walk) crash() bool {
	return w.pickHost(w.isRunning, func(name string) {
		w.note("power off %s", name)
		w.powerOff(name)
		w.linger()
	})
}

func (w *walk) boot() bool {
	mayBoot := func(name string) bool { return w.hosts[name].installed && w.Lab.Off(name) && !w.hosts[name].declared }
	return w.pickHost(mayBoot, func(name string) {
		w.note("power on %s", name)
		w.powerOn(name)
	})
}

func (w *walk) partition() bool {
	isCut := func(name string) bool { return w.hosts[name].cut }
	return len(hostsThat(isCut)) == 0 && w.pickHost(w.isConnected, func(name string) {
		w.note("disconnect %s", name)
		w.cut(name, true)
		w.hosts[name].cut = true
		w.linger()
	})
}

func (w *walk) heal() bool {
	return w.pickHost(func(name string) bool { return w.hosts[name].cut }, func(name string) {
		w.note("reconnect %s", name)
		w.cut(name, false)
		w.hosts[name].cut = false
	})
}

func (w *walk) breakDisk() bool {
	return w.pickHost(func(name string) bool { return w.isRunning(name) && !w.hosts[name].badDisk }, func(name string) {
		w.hosts[name].badDisk = true
		if w.rand.IntN(2) == 0 {
			w.note("fill the disk of %s", name)
			w.Exec(name, "sh", "-c", `! cat /dev/zero >"$0"`, w.pki(name, "fill"))
		} else {
			w.note("make the history of %s read-only", name)
			w.Exec(name, "mount", "--bind", "-o", "ro", w.pki(name, "cluster"), w.pki(name, "cluster"))
		}
	})
}

func (w *walk) repairAnyDisk() bool {
	return w.pickHost(func(name string) bool { return w.hosts[name].badDisk }, func(name string) {
		w.note("repair the disk of %s", name)
		w.repairDisk(name)
	})
}

func (w *walk) repairDisk(name string) {
	if w.hosts[name].badDisk {
		w.Exec(name, "sh", "-c", `rm "$0/fill" || umount --lazy "$0/cluster"`, w.pki(name))
	}
	w.hosts[name].badDisk = false
}

// loseHost destroys a host, unless the cluster would then need a backup.
func (w *walk) loseHost() bool {
	hasSurvivor := func(name string) bool {
		return w.hosts[name].installed && slices.ContainsFunc(hostNames, func(other string) bool {
			return other != name && w.hosts[other].seasoned && !w.hosts[other].leaving
		})
	}
	return len(hostsThat(w.isLost)) == 0 && w.pickHost(hasSurvivor, func(name string) {
		w.note("lose %s permanently", name)
		w.erase(name)
		w.linger()
	})
}

// endFaults repairs all but the lost hosts. Those that were declared down boot last, and so not in isolation.
func (w *walk) endFaults() {
	w.note("the faults end")
	for w.heal() || w.repairAnyDisk() || w.boot() {
	}
	w.observe()
	w.retireFormerMembers()
	for _, h := range w.hosts {
		h.declared = false
	}
	for w.boot() {
	}
}
