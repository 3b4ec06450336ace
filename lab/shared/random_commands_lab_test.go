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
	"srr/lab/ledger"
)

// This file has the commands of a walk. Each reports whether it was possible to give it; the cluster may refuse any.

// subject is a service that alternates between two names.
type subject struct{ id, alias string }

var (
	app      = subject{"app", "shop"}
	disk     = subject{"disk", "store"}
	subjects = []subject{app, disk}
)

// gitFile is a definition that the operator has written. It never has an ID.
type gitFile struct {
	subject
	text string
}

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
		if expected && w.currentName(on, disk) != "" {
			w.requireMirror()
		}
	})
}

// config runs srrctl config, and notes if that may have made the application non-strict.
func (w *walk) config(on string, args ...string) (out string) {
	out, code := w.command(on, append(append([]string{"config"}, args...), "--yes")...)
	if code != refused && !w.isStrict(on) {
		w.loosened = append(w.loosened, ledger.Now())
	}
	return out
}

// isStrict reports whether a server's definition of the application is strict.
func (w *walk) isStrict(on string) bool {
	return strings.Contains(w.read(on, "config", "show", w.nameOrID(on, app)), "exclusion: strict")
}

// currentName is empty if the service is not defined.
func (w *walk) currentName(on string, s subject) string {
	return strings.Trim(regexp.MustCompile(`(?m)^  (`+s.id+`|`+s.alias+`):`).FindString(w.read(on, "config", "show")), " :")
}

func (w *walk) nameOrID(on string, s subject) string {
	if name := w.currentName(on, s); name != "" {
		return name
	}
	return s.id
}

func (w *walk) write(text string) string {
	f, err := os.CreateTemp(w.Lab.Path("cl"), "*.yaml")
	w.Must(err)
	_, err = f.WriteString(text)
	w.Must(err, f.Close())
	w.note("%s: %s", f.Name(), strings.Join(strings.Fields(strings.ReplaceAll(text, w.Lab.LedgerProgram(), "ledger")), " "))
	return f.Name()
}

func (w *walk) commitToGit(s subject, text string) string {
	w.git = append(w.git, gitFile{s, text})
	return w.write(text)
}

func placement(nodes []string, preferred string) string {
	text := fmt.Sprintf("    per-node: {%s: {preference: 200}}\n", preferred)
	if nodes != nil {
		text += "    nodes: [" + strings.Join(nodes, ", ") + "]\n"
	}
	return text
}

func (w *walk) application(name string, strict bool, nodes []string, preferred string) string {
	text := fmt.Sprintf("services:\n  %s:\n    run: [%q, %q]\n", name, w.Lab.LedgerProgram(), w.ledgerFile(app.id))
	if strict {
		text += "    exclusion: strict\n"
	}
	return text + placement(nodes, preferred)
}

func (w *walk) mirror(name string, nodes []string, preferred string) string {
	return fmt.Sprintf("services:\n  %s:\n    mirror: {device: %s, socket: /run/nbd}\n", name, w.replicaPath()) + placement(nodes, preferred)
}

func settings(withGuest bool) string {
	users := `"dns:alice"`
	if withGuest {
		users += `, "dns:guest"`
	}
	return "join: {alone-after: 5s}\naccess: {administrators: [" + users + "]}\n"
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

func (w *walk) editApplication() bool {
	return w.onAnyServer(func(on string) {
		toggle, nodes := w.rand.IntN(4) > 0, w.someServers()
		strict := w.isStrict(on) != toggle
		preferred := nodes[0]
		if w.rand.IntN(2) == 0 {
			nodes = nil
		}
		w.config(on, "apply", w.commitToGit(app, w.application(w.nameOrID(on, app), strict, nodes, preferred)))
	})
}

func (w *walk) editMirror() bool {
	return w.onAnyServer(func(on string) {
		nodes := w.someServers()
		w.config(on, "apply", w.commitToGit(disk, w.mirror(w.nameOrID(on, disk), nodes, nodes[0])))
	})
}

// applyFromGit applies an earlier file. One with an alias that is not in use would define another service.
func (w *walk) applyFromGit() bool {
	return w.onAnyServer(func(on string) {
		f := pick(w, w.git)
		w.config(on, "apply", w.write(strings.Replace(f.text, "  "+f.alias+":", "  "+w.nameOrID(on, f.subject)+":", 1)))
	})
}

func (w *walk) rename() bool {
	return w.onAnyServer(func(on string) {
		s := pick(w, subjects)
		if w.currentName(on, s) == s.alias {
			w.config(on, "rename", s.alias, s.id)
		} else {
			w.config(on, "rename", s.id, s.alias)
		}
	})
}

func (w *walk) remove() bool {
	return w.onAnyServer(func(on string) { w.config(on, "remove", w.nameOrID(on, pick(w, []subject{app, app, disk}))) })
}

func (w *walk) rollback() bool {
	return w.onAnyServer(func(on string) {
		args := []string{"rollback", fmt.Sprint(max(1, int(w.view.Revision.Number)-1-w.rand.IntN(3)))}
		if w.rand.IntN(2) == 0 {
			args = append(args, w.nameOrID(on, pick(w, subjects)))
		}
		w.config(on, args...)
	})
}

func (w *walk) editAccess() bool {
	return w.onAnyServer(func(on string) {
		w.config(on, "apply", w.write(settings(!strings.Contains(w.read(on, "config", "show", "settings"), "guest"))))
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
	return w.invite(on, name, append([]string{"add", name + "=" + address(name, false)}, more...)...)
}

func (w *walk) addNode() bool {
	spares := hostsThat(w.isSpare)
	return len(spares) > 0 && w.onAnyServer(func(on string) {
		if kind := w.rand.IntN(3); kind == 0 {
			w.addMember(on, spares[0], false, "--replica", w.nameOrID(on, disk)+"="+w.replicaPath())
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
				w.invite(on, spares[0], "replace", old, spares[0]+"="+address(spares[0], false))
			}
		})
	})
}

func (w *walk) removeNode() bool {
	return w.onAnyServer(func(on string) {
		w.pickHost(w.isMember, func(name string) { w.command(on, "node", "remove", name, "--yes") })
	})
}

func (w *walk) changeAddress() bool {
	return w.onAnyServer(func(on string) {
		w.pickHost(w.isMember, func(name string) {
			hasFirst := strings.HasPrefix(w.view.Member(name).Address, address(name, false)+":")
			w.command(on, "node", "address", name+"="+address(name, hasFirst), "--yes")
		})
	})
}

// cancelToken ends a token by a newer one or by removing the vacancy, and checks that it admits nobody.
func (w *walk) cancelToken() bool {
	names := hostsThat(func(name string) bool { return w.mayJoin(name) && w.isVacant(name) })
	return len(names) > 0 && w.onAnyServer(func(on string) {
		name := names[0]
		out, code := w.command(on, "node", pick(w, []string{"remove", "replace"}), name, "--yes")
		if code != 0 {
			return
		}
		if w.join(name) {
			w.Fatalf("%s has joined with a canceled token", name)
		}
		w.hosts[name].token = tokenPattern.FindString(out)
	})
}
