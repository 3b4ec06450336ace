//go:build lab

package shared

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"srr/internal/api"
)

// This file has the commands of a walk. Each reports whether it was possible to give it; the cluster may refuse any.

// The mirror alternates between two names.
const diskID, diskAlias = "disk", "store"

var (
	tokenPattern = regexp.MustCompile(`srr-join-\S+`)
	downPattern  = regexp.MustCompile(`--down (n\d)`)
)

// command runs srrctl. If a refusal suggests --down for hosts that really are off, it repeats the command with that.
func (w *walk) command(on string, args ...string) (out string, code int) {
	patience := 30 * time.Second
	if args[0] == "node" && args[1] == "remove" { // It waits for steps that a fault may hold up.
		patience = 10 * time.Second
	}
	if args[0] == "node" && (args[1] == "remove" || args[1] == "replace") {
		h := w.hosts[args[2]]
		defer func(was host) {
			if code == refused {
				h.leaving, h.declared = was.leaving, was.declared
			}
		}(*h)
		h.leaving, h.declared = h.installed, w.Lab.Off(args[2]) && h.installed
	}
	out, code = w.try(on, patience, args...)
	lines := strings.Split(strings.TrimSpace(tokenPattern.ReplaceAllString(out, "TOKEN")), "\n")
	w.note("%s: %s: exit %d: %.300s", on, strings.Join(args, " "), code, strings.Join(lines[max(0, len(lines)-2):], " "))
	if code != refused {
		for _, match := range downPattern.FindAllStringSubmatch(strings.Join(args, " "), -1) {
			w.hosts[match[1]].declared = w.hosts[match[1]].installed
		}
		return out, code
	}
	more := slices.Clone(args)
	for _, match := range downPattern.FindAllStringSubmatch(out, -1) {
		if !w.Lab.Off(match[1]) {
			return out, code
		}
		if !strings.Contains(strings.Join(more, " "), match[0]) {
			more = append(more, "--down", match[1])
		}
	}
	if len(more) == len(args) {
		return out, code
	}
	return w.command(on, more...)
}

// onAnyServer gives a command on a running server, and checks that the mirror survives it.
func (w *walk) onAnyServer(give func(on string)) bool {
	eligible := func(name string) bool { return w.isRunningServer(name) && w.isConnected(name) }
	if w.rand.IntN(5) == 0 || len(hostsThat(eligible)) == 0 { // A disconnected server refuses most commands.
		eligible = w.isRunningServer
	}
	return w.pickHost(eligible, func(on string) {
		expected := w.mirrorIsSafe(on)
		give(on)
		if expected && w.currentName(on) != "" {
			w.requireMirror()
		}
	})
}

func (w *walk) config(on string, args ...string) (out string) {
	out, _ = w.command(on, slices.Concat([]string{"config"}, args, []string{"--yes"})...)
	return out
}

// currentName is empty if the service is not defined.
func (w *walk) currentName(on string) string {
	return strings.Trim(regexp.MustCompile(`(?m)^  (`+diskID+`|`+diskAlias+`):`).FindString(w.read(on, "config", "show")), " :")
}

func (w *walk) nameOrID(on string) string {
	if name := w.currentName(on); name != "" {
		return name
	}
	return diskID
}

func (w *walk) write(text string) string {
	f, err := os.CreateTemp(w.Lab.Path("cl"), "*.yaml")
	w.Must(err)
	_, err = f.WriteString(text)
	w.Must(err, f.Close())
	w.note("%s: %s", f.Name(), strings.Join(strings.Fields(text), " "))
	return f.Name()
}

func (w *walk) commitToGit(text string) string {
	w.git = append(w.git, text)
	return w.write(text)
}

func (w *walk) mirror(name string, nodes []string, preferred string) string {
	return fmt.Sprintf("services:\n  %s:\n    mirror: {device: %s, socket: /run/nbd}\n", name, w.replicaPath()) +
		fmt.Sprintf("    per-node: {%s: {preference: 200}}\n    nodes: [%s]\n", preferred, strings.Join(nodes, ", "))
}

func (w *walk) servers() []string {
	return hostsThat(func(name string) bool { return w.isMember(name) && !w.view.Member(name).Witness })
}

// someServers returns two servers or more, if there are as many.
func (w *walk) someServers() []string {
	names := w.servers()
	w.rand.Shuffle(len(names), func(i, k int) { names[i], names[k] = names[k], names[i] })
	return names[:min(len(names), 2+w.rand.IntN(2))]
}

func (w *walk) editMirror() bool {
	return w.onAnyServer(func(on string) {
		nodes := w.someServers()
		w.config(on, "apply", w.commitToGit(w.mirror(w.nameOrID(on), nodes, nodes[0])))
	})
}

// applyFromGit applies an earlier file. One with an alias that is not in use would define another service.
func (w *walk) applyFromGit() bool {
	return w.onAnyServer(func(on string) {
		w.config(on, "apply", w.write(strings.Replace(pick(w, w.git), "  "+diskAlias+":", "  "+w.nameOrID(on)+":", 1)))
	})
}

func (w *walk) rename() bool {
	return w.onAnyServer(func(on string) {
		if w.currentName(on) == diskAlias {
			w.config(on, "rename", diskAlias, diskID)
		} else {
			w.config(on, "rename", diskID, diskAlias)
		}
	})
}

func (w *walk) remove() bool {
	return w.onAnyServer(func(on string) { w.config(on, "remove", w.nameOrID(on)) })
}

func (w *walk) rollback() bool {
	return w.onAnyServer(func(on string) {
		args := []string{"rollback", fmt.Sprint(max(1, int(w.view.Revision.Number)-1-w.rand.IntN(3)))}
		if w.rand.IntN(2) == 0 {
			args = append(args, w.nameOrID(on))
		}
		w.config(on, args...)
	})
}

// invite runs a node command that prints a token for a host.
func (w *walk) invite(on, name string, args ...string) (out string) {
	out, _ = w.command(on, append(append([]string{"node"}, args...), "--yes")...)
	if token := tokenPattern.FindString(out); token != "" {
		w.hosts[name].token = token
	}
	return out
}

func (w *walk) addMember(on, name string, witness bool, more ...string) string {
	if witness {
		more = append(more, "--witness")
	}
	return w.invite(on, name, append([]string{"add", name + "=" + address(name)}, more...)...)
}

func (w *walk) addNode() bool {
	spares := hostsThat(w.isSpare)
	return len(spares) > 0 && w.onAnyServer(func(on string) {
		if kind := w.rand.IntN(3); kind == 0 {
			w.addMember(on, spares[0], false, "--replica", w.nameOrID(on)+"="+w.replicaPath())
		} else {
			w.addMember(on, spares[0], kind == 1)
		}
	})
}

// replaceNode spares a running member that the server does not hear, since the command would declare that down.
func (w *walk) replaceNode() bool {
	return w.onAnyServer(func(on string) {
		known, spares := w.snapshot(on).Shared, hostsThat(w.isSpare)
		w.pickHost(func(name string) bool {
			m := known.Member(name)
			return m != nil && (w.Lab.Off(name) || len(spares) > 0 && w.isConnected(on) && w.isConnected(name) && m.State != api.MemberUnreachable)
		}, func(old string) {
			if len(spares) == 0 || w.Lab.Off(old) && w.rand.IntN(2) == 0 {
				w.invite(on, old, "replace", old)
			} else {
				w.invite(on, spares[0], "replace", old, spares[0]+"="+address(spares[0]))
			}
		})
	})
}

func (w *walk) removeNode() bool {
	return w.onAnyServer(func(on string) {
		w.pickHost(w.isMember, func(name string) { w.command(on, "node", "remove", name, "--yes") })
	})
}
