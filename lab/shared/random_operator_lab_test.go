//go:build lab

package shared

import (
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"srr/internal/api"
	"srr/lab/poll"
)

// This file has the operator who repairs the cluster of a walk. The operator knows which hosts are lost, and otherwise
// does only what status, the commands that it names, and their refusals advise.

// remedy is what the operator does about advice that matches a pattern. It returns the output of the command, which may
// have further advice, or nothing if the advice does not apply.
type remedy struct {
	pattern string
	follow  func(w *walk, on string, match []string) string
}

// remedies has the harmless ones first.
var remedies = []remedy{
	{`srrctl config resolve --keep (NODE|n\d)`, (*walk).resolve},
	{`run the join command on that host; for a new token: srrctl node replace (n\d)`, (*walk).fillVacancy},
	{`srrctl node replace (n\d)`, (*walk).replaceLost},
	{`srrctl node add NAME=ADDRESS`, (*walk).addSpare},
	{`srrctl config edit (\w+)`, (*walk).widen},
	{`permanently lost: (configure a second node, )?run srrctl mirror create (\w+) --overwrite`, (*walk).recreateMirror},
	{`srrctl (mirror add \w+ n\d --overwrite)`, (*walk).verbatim},
	{`srrctl (mirror (?:add|remove|discard) \w+ n\d|mirror create \w+(?:$|\n)|quorum (?:replace|set)(?: n\d)+|(?:clear|activate) (?:disk|store))`, (*walk).verbatim},
	{`srrctl (quorum recover(?: n\d)*)`, (*walk).recoverQuorum},
	{`srrctl mirror accept (\w+) (n\d)`, (*walk).acceptReplica},
	{`is lost: srrctl config remove (\w+)`, (*walk).abandonMirror},
	{`srrctl (ca rotate(?: --finish)?)`, func(w *walk, on string, match []string) string {
		return w.obey(on, strings.Fields(match[1]+" --yes")...)
	}},
	{`srrctl (explain \w+|show \w+|quorum)(?:$|[;\n])`, func(w *walk, on string, match []string) string { return w.read(on, strings.Fields(match[1])...) }},
}

// patience is how long a problem must last before the operator acts.
const patience = 3 * time.Second

// followAdvice fails unless all servers become green.
func (w *walk) followAdvice() {
	due := map[string]time.Time{}
	policy := poll.Policy{Timeout: 3 * time.Minute, Interval: 500 * time.Millisecond}
	err := policy.Wait(w.Ctx, "the advice to lead to a green cluster", func() error {
		w.observe()
		w.retireFormerMembers()
		var faults []error
		for _, on := range hostsThat(w.isRunningServer) {
			problems, err := w.status(on)
			faults = append(faults, err)
			for _, p := range problems {
				key := on + p.Subject + p.Advice
				if due[key].IsZero() {
					due[key] = time.Now().Add(patience)
				}
				if err != nil && time.Now().After(due[key]) {
					entries := len(w.journal)
					w.follow(w.addressee(on, &p), p.Text+"\n"+p.Advice, 3)
					due[key] = time.Now().Add(patience)
					if len(w.journal) > entries {
						return err // The other problems may be outdated by now.
					}
				}
			}
		}
		return errors.Join(faults...)
	})
	if err != nil {
		w.Fatalf("%v\n%s", err, w.describe())
	}
	w.note("green")
	for _, name := range hostsThat(w.isRunningServer) {
		w.hosts[name].seasoned, w.hosts[name].leaving = true, false
	}
}

// status returns the problems of a server, and an error unless it is green and up to date.
func (w *walk) status(on string) ([]api.Problem, error) {
	var status struct {
		Degraded, Verified bool
		Problems           []api.Problem
		Snapshot           api.Snapshot
	}
	if err := json.Unmarshal([]byte(w.read(on, "status", "--output", "json")), &status); err != nil {
		return nil, fmt.Errorf("status on %s: %w", on, err)
	}
	s := status.Snapshot.Shared
	lags := func(m api.SharedMember) bool { return m.State != api.MemberCurrent }
	if status.Degraded || !status.Verified && len(status.Snapshot.Services) > 0 || s == nil || len(s.Steps) > 0 || slices.ContainsFunc(s.Members, lags) {
		return status.Problems, fmt.Errorf("%s is not green", on)
	}
	if len(s.Exposed) > 0 || s.Rotating { // Only the table has this reminder.
		reminder := regexp.MustCompile(`srrctl ca rotate.*`).FindString(w.read(on, "status"))
		return []api.Problem{{Advice: reminder}}, fmt.Errorf("%s reminds of the CA rotation", on)
	}
	return status.Problems, nil
}

// addressee returns the server on which the advice of a problem is to be followed.
func (w *walk) addressee(on string, p *api.Problem) string {
	where := regexp.MustCompile(`^on (n\d): `).FindStringSubmatch(p.Advice)
	if where == nil && strings.Contains(p.Advice, "there: ") {
		where = regexp.MustCompile(`(?:node|on) (n\d)`).FindStringSubmatch(p.Subject + " " + p.Text)
	}
	if where != nil && w.isRunningServer(where[1]) {
		return where[1]
	}
	return on
}

// follow carries out the first advice in a text that applies, and then the advice in its output.
func (w *walk) follow(on, text string, depth int) {
	for _, r := range remedies {
		for _, match := range regexp.MustCompile(r.pattern).FindAllStringSubmatch(text, -1) {
			if out := r.follow(w, on, match); out != "" {
				if depth > 0 {
					w.follow(on, out, depth-1)
				}
				return
			}
		}
	}
}

// done is the output of a remedy that needs nothing further.
const done = "done"

func (w *walk) obey(on string, args ...string) string {
	out, code := w.command(on, args...)
	if code == 0 {
		return done
	}
	if other := regexp.MustCompile(`give the command on (n\d)`).FindStringSubmatch(out); other != nil {
		out, _ = w.command(other[1], args...)
	}
	return out
}

func (w *walk) verbatim(on string, match []string) string {
	args := strings.Fields(strings.Replace(match[1], "SERVICE", w.nameOrID(on), 1))
	out := w.obey(on, args...)
	if args[0] == "mirror" && strings.Contains(out, "--overwrite") && !slices.Contains(args, "--overwrite") {
		return w.obey(on, append(args, "--overwrite")...)
	}
	return out
}

func (w *walk) resolve(on string, match []string) string {
	return w.config(on, "resolve", "--keep", strings.Replace(match[1], "NODE", on, 1))
}

func (w *walk) fillVacancy(on string, match []string) string {
	name := match[1]
	switch {
	case w.hosts[name].installed:
		return ""
	case !w.mayJoin(name):
		if out := w.invite(on, name, "replace", name); !w.mayJoin(name) {
			return out
		}
	}
	w.join(name)
	return done
}

func (w *walk) replaceLost(on string, match []string) string {
	if !w.isLost(match[1]) {
		return ""
	}
	return w.invite(on, match[1], "replace", match[1])
}

func (w *walk) addSpare(on string, _ []string) string {
	if spares := hostsThat(w.isSpare); len(spares) > 0 {
		return w.addMember(on, spares[0], false)
	}
	return ""
}

// widen lets the mirror run on all servers.
func (w *walk) widen(on string, match []string) string {
	nodes := w.servers()
	return w.config(on, "apply", w.write(w.mirror(match[1], nodes, nodes[0])))
}

// recoverQuorum applies only if no majority of the voters is left.
func (w *walk) recoverQuorum(on string, match []string) string {
	q := w.snapshot(on).Quorum
	if q == nil || q.Reached || !slices.ContainsFunc(q.Voters, func(v api.Voter) bool { return !w.hosts[v.Name].seasoned }) {
		return ""
	}
	args := append(strings.Fields(match[1]), "--longest-lease", leaseTime.String())
	out := w.obey(on, args...)
	lost := regexp.MustCompile(`(n\d, )*n\d (is|are) lost for ever`).FindString(out)
	if lost == "" || slices.ContainsFunc(hostNames, func(name string) bool { return strings.Contains(lost, name) && w.hosts[name].seasoned }) {
		return out
	}
	return w.obey(on, append(args, "--confirm", lost)...)
}

// mirrorIsLost reports whether no host that still exists has an up-to-date replica.
func (w *walk) mirrorIsLost(on, name string) bool {
	svc, err := w.snapshot(on).FindService(name)
	return err != nil || svc.Mirror == nil || !slices.ContainsFunc(svc.Mirror.Copies, func(c api.MirrorCopy) bool {
		return c.State == api.CopyGood && c.Problem == "" && w.hosts[c.Node].seasoned
	})
}

func (w *walk) acceptReplica(on string, match []string) string {
	if !w.isRunningServer(match[2]) || !w.mirrorIsLost(on, match[1]) {
		return ""
	}
	return w.obey(match[2], "mirror", "accept", match[1], match[2], "--yes")
}

func (w *walk) recreateMirror(on string, match []string) string {
	if !w.mirrorIsLost(on, match[2]) {
		return ""
	}
	if match[1] != "" {
		return w.widen(on, match[1:])
	}
	return w.obey(on, "mirror", "create", match[2], "--overwrite")
}

func (w *walk) abandonMirror(on string, match []string) string {
	if !w.mirrorIsLost(on, match[1]) {
		return ""
	}
	return w.config(on, "remove", match[1])
}
