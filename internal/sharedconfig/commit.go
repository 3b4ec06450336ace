package sharedconfig

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"srr/internal/api"
	"srr/internal/base/clock"
	"srr/internal/sharedconfig/history"
)

// Request is the operator's part of a commit.
type Request struct {
	User   string
	Down   []string   // servers that the operator declares to be powered off
	Base   history.ID // the head for which a diff was confirmed; zero: any
	DryRun bool
}

// Change is the content of a revision.
type Change struct {
	Summary string
	// Documents are new texts by name. An empty text removes a document, and unchanged ones are ignored.
	Documents map[string]string
	Origins   map[string]Origin
	Trust     *history.Trust   // nil: unchanged
	Revoked   []history.Member // their keys must be absent from Trust
	// Affected are servers that must be reachable or down, even if there is a majority without them.
	Affected   []string
	Overridden bool // see Proposal
	// Urgent commits without a majority, a reservation or a validation. It is for a compromised member.
	Urgent bool
	// Restricts: the change only takes access away. It needs no majority, and only this server validates it.
	Restricts bool
	// Moved are members that get another address. Those that are absent for that reason do not count against the majority.
	Moved []string
	// Validators are further servers that validate a change of the trust alone.
	Validators []string
	// Keep resolves a conflict: the change is based on this tip, and ends all other branches. It needs a Trust.
	Keep *history.Entry
}

// Result describes a commit, or with DryRun what it would be.
type Result struct {
	Base     *history.Entry
	Change   *Change            // with only the documents that differ; nil: nothing is to be changed
	Revision *history.Entry     // nil without a commit
	Verdicts map[string]Verdict // by server
	Absent   []string           // servers that were not reachable
	Unsynced []string           // servers that were reachable, but have not stored the revision
	// Unwritable has the faults of those among Absent that respond, but cannot store a revision.
	Unwritable map[string]string
}

// ErrNotShared is the refusal of a node without a history.
var ErrNotShared = &api.Refusal{
	Rule: "not-shared", Text: "this node has no shared configuration",
	Advice: "set shared: true in srr.yaml on every member and reload, then run srrctl cluster enable on the CA host; a node that has just joined needs to reach a member first",
}

// contention is how long a commit waits for others.
const contention = history.ReservationTime + 2*time.Second

var errContended = errors.New("another change is being committed")

// Commit validates a change on all reachable servers, and appends it to the history. Build derives the change from the
// current state, and is called again if another commit comes first; it may return nil. After an *api.Refusal nothing has
// changed anywhere.
func (r *Replica) Commit(ctx context.Context, q Request, build func(*View) (*Change, error)) (*Result, error) {
	for end := time.Now().Add(contention); ; {
		result, err := r.tryCommit(ctx, q, build)
		if !errors.Is(err, errContended) {
			return result, err
		}
		if time.Now().After(end) || !clock.Pause(ctx, 200*time.Millisecond) {
			return nil, &api.Refusal{Rule: "busy", Text: err.Error() + "; nothing was changed", Advice: "try again"}
		}
	}
}

func (r *Replica) tryCommit(ctx context.Context, q Request, build func(*View) (*Change, error)) (*Result, error) {
	statuses := r.Sync(ctx)
	v := r.View()
	if err := r.mayCommit(v, q); err != nil {
		return nil, err
	}
	c, err := build(v)
	if err != nil {
		return nil, err
	}
	result := &Result{Base: v.Head()}
	if c != nil && c.Keep != nil {
		result.Base = c.Keep
	}
	result.Change, err = reduce(v, result.Base, c)
	if err != nil || result.Change == nil {
		return result, err
	}
	c = result.Change
	a := r.attendance(v, statuses)
	if err := a.check(q, c); err != nil {
		return nil, err
	}
	present := a.present
	result.Absent, result.Unwritable = a.absent, a.unwritable
	result.Verdicts, err = r.validateOn(ctx, v, present, result.Base, c)
	if err != nil || q.DryRun {
		return result, err
	}
	signed, err := r.sign(v, q, result.Base, c, a)
	if err != nil {
		return nil, err
	}
	// From here on the commit is completed or released, whether or not the caller still waits.
	ctx, token := context.WithoutCancel(ctx), rand.Text()
	if !c.Urgent {
		if err := r.reserveAll(ctx, v, present, statuses, token); err != nil {
			r.storeOn(ctx, present, Batch{}, token)
			return nil, err
		}
	}
	result.Unsynced, err = r.distribute(ctx, present, Batch{[]history.Signed{signed}, slices.Collect(maps.Values(c.Documents))}, token, c.Urgent)
	result.Revision = r.View().Entry(signed.ID())
	return result, err
}

func (r *Replica) mayCommit(v *View, q Request) error {
	switch {
	case v.Trust == nil || !r.opt.State().OptedIn:
		return ErrNotShared
	case !slices.Contains(v.Trust.Servers(), r.opt.Name) || v.Removed:
		return &api.Refusal{Rule: "removed", Text: "this node was removed from the cluster", Advice: "give the command on a member"}
	case q.Base != history.ID{} && q.Base != v.Head().ID:
		return &api.Refusal{
			Rule: "moved", Text: fmt.Sprintf("revision %d was committed since the diff was made; nothing was changed", v.Head().Number),
			Advice: "see srrctl config history, and repeat the command",
		}
	}
	for _, name := range q.Down {
		if v.Trust.Member(name) == nil {
			return &api.Refusal{Rule: "down", Text: fmt.Sprintf("--down %.64s: there is no such member", name), Advice: "the servers are " + strings.Join(v.Trust.Servers(), ", ")}
		}
	}
	return nil
}

// reduce drops the documents that do not differ from the base. It returns nil if nothing is left.
func reduce(v *View, base *history.Entry, c *Change) (*Change, error) {
	if c == nil {
		return nil, nil
	}
	reduced, manifest, size := *c, base.Manifest(), 0
	reduced.Documents = map[string]string{}
	for name, text := range c.Documents {
		id := history.Hash(text)
		if id == manifest[name] && v.Text(id) == text { // A document that is lost can be supplied again.
			continue
		}
		reduced.Documents[name] = text
		if v.Text(id) == "" { // A rollback adds nothing to the history.
			size += len(text)
		}
		if len(text) > MaxText || size > MaxTexts {
			return nil, &api.Refusal{
				Rule: "size", Text: fmt.Sprintf("%s: a definition may have %d MiB, and all of one change %d MiB", name, MaxText>>20, MaxTexts>>20), Advice: "apply fewer files at once",
			}
		}
	}
	if len(v.Tips()) > 1 && !c.mayDiverge() && (len(reduced.Documents) > 0 || c.Trust != nil) {
		return nil, &api.Refusal{
			Rule: "config-conflict", Text: "the history has diverged: changes were committed on both sides of a partition",
			Advice: "compare the branches with srrctl config history, and run srrctl config resolve --keep NODE",
		}
	}
	if c.Trust != nil {
		if err := c.Trust.Check(); err != nil {
			return nil, &api.Refusal{Rule: "members", Text: err.Error()}
		}
	}
	if len(reduced.Documents) == 0 && c.Trust == nil && c.Keep == nil {
		return nil, nil
	}
	return &reduced, nil
}

// mayDiverge reports whether a change is permitted in a conflict: it ends that, takes access away, or lets the branches
// reach each other.
func (c *Change) mayDiverge() bool {
	return c.Keep != nil || len(c.Revoked) > 0 || c.Urgent || c.Restricts || len(c.Moved) > 0
}

func (c *Change) revokes(name string) bool {
	return slices.ContainsFunc(c.Revoked, func(m history.Member) bool { return m.Name == name })
}

// each calls f concurrently for the servers. The link of this node is nil.
func (r *Replica) each(servers []string, f func(name string, l *link) error) map[string]error {
	links, failed := r.currentLinks(), map[string]error{}
	var mu sync.Mutex
	var all sync.WaitGroup
	for _, name := range servers {
		all.Go(func() {
			err := errors.New("it is no longer a member")
			if i := slices.IndexFunc(links, func(l *link) bool { return l.name == name }); i >= 0 {
				err = f(name, links[i])
			} else if name == r.opt.Name {
				err = f(name, nil)
			}
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				failed[name] = err
			}
		})
	}
	all.Wait()
	return failed
}

// validateOn has all servers validate changed documents. A change of the trust alone is validated only here and on
// the servers that it moves or names, so that no fault of another server holds it up. A server never applies the
// revision that revokes it, so it is not asked.
func (r *Replica) validateOn(ctx context.Context, v *View, servers []string, base *history.Entry, c *Change) (map[string]Verdict, error) {
	switch {
	case c.Urgent:
		return nil, nil
	case c.Restricts, len(c.Documents) == 0 && c.Keep == nil:
		concerned := slices.Concat([]string{r.opt.Name}, c.Moved, c.Validators)
		servers = slices.DeleteFunc(slices.Clone(servers), func(name string) bool { return !slices.Contains(concerned, name) })
	}
	servers = slices.DeleteFunc(slices.Clone(servers), c.revokes)
	p := &Proposal{Base: base.ID, Documents: c.Documents, Origins: c.Origins, Trust: c.Trust, Overridden: c.Overridden || c.Keep != nil, Restricts: c.Restricts}
	p.Affected = slices.Compact(slices.Sorted(slices.Values(c.Affected)))
	var mu sync.Mutex
	verdicts := map[string]Verdict{}
	failed := r.each(servers, func(name string, l *link) (err error) {
		verdict := new(Verdict)
		if l == nil {
			*verdict = r.validate(ctx, p)
		} else {
			ctx, cancel := context.WithTimeout(ctx, validateTimeout+connectTimeout)
			defer cancel()
			if verdict, err = post[Verdict](ctx, l.member, l.address, pathValidate, p); err != nil {
				return err
			}
		}
		mu.Lock()
		defer mu.Unlock()
		verdicts[name] = *verdict
		return nil
	})
	nodes := map[string][]string{} // by error: one in a definition is the same everywhere
	var texts []string
	for _, name := range servers {
		errs := verdicts[name].Errors
		if failed[name] != nil {
			errs = []string{"it could not validate the change: " + failed[name].Error()}
		}
		for _, text := range errs {
			nodes[text] = append(nodes[text], name)
			if len(nodes[text]) == 1 {
				texts = append(texts, text)
			}
		}
	}
	if texts == nil {
		return verdicts, nil
	}
	refusal := &api.Refusal{Rule: "configuration", Text: "the change was refused; nothing was changed on any node"}
	for _, text := range texts {
		refusal.List = append(refusal.List, "on "+strings.Join(nodes[text], ", ")+": "+text)
	}
	for _, name := range servers { // The check before a migration is always refused, for the addresses that are still in use.
		for _, text := range verdicts[name].Advice {
			refusal.List = append(refusal.List, "warning on "+name+": "+text)
		}
	}
	return nil, refusal
}

func (r *Replica) sign(v *View, q Request, base *history.Entry, c *Change, a *attendance) (history.Signed, error) {
	var merged []*history.Entry
	if c.Keep != nil {
		merged = slices.DeleteFunc(v.Tips(), func(e *history.Entry) bool { return e == base })
	}
	rev := history.Next(r.opt.Name, base, merged...)
	rev.User, rev.Time, rev.Summary = q.User, time.Now().UTC().Truncate(time.Second), api.Truncate(c.Summary, 200)
	rev.Documents, rev.Trust, rev.Revoked = hashes(c.Documents), c.Trust, c.Revoked
	rev.Alone = len(a.present) == 1 && len(a.absent) > 0
	rev.Current, rev.Down = a.current(base.ID), a.down(q)
	signer := r.opt.Identity.Signer()
	if signer == nil {
		return history.Signed{}, errors.New("this node has no key to sign a revision: see docs/security.md, \"Damaged files\"")
	}
	signed, err := history.Sign(rev, signer.Sign)
	if err == nil {
		if _, _, err = v.Add([]history.Signed{signed}, nil); err != nil {
			err = &api.Refusal{Rule: "revision", Text: err.Error(), Advice: "give the command on a server of the branch that is to be kept"}
		}
	}
	return signed, err
}

// reserveAll reserves the servers in the order of their names. In a conflict they have different heads, and each must
// keep the one that it has reported.
func (r *Replica) reserveAll(ctx context.Context, v *View, servers []string, statuses []Status, token string) error {
	for _, name := range servers {
		q := &reserveRequest{Token: token, Head: v.Head().ID}
		if i := slices.IndexFunc(statuses, func(s Status) bool { return s.Name == name }); i >= 0 && slices.Contains(v.Tips(), v.Entry(statuses[i].Head)) {
			q.Head = statuses[i].Head
		}
		failed := r.each([]string{name}, func(_ string, l *link) error {
			response := &reserveResponse{Reserved: l == nil && r.reserve(q)}
			if l != nil {
				ctx, cancel := context.WithTimeout(ctx, connectTimeout)
				defer cancel()
				var err error
				if response, err = post[reserveResponse](ctx, l.member, l.address, pathReserve, q); err != nil {
					return err
				}
			}
			if !response.Reserved {
				return errors.New("it is reserved, or has another revision")
			}
			return nil
		})
		if err := failed[name]; err != nil {
			return fmt.Errorf("%w, or %s cannot store the history (%w)", errContended, name, err)
		}
	}
	return nil
}

// storeOn sends a batch to servers, and ends their reservations.
func (r *Replica) storeOn(ctx context.Context, servers []string, b Batch, token string) map[string]error {
	have := r.View().Have()
	for _, s := range b.Revisions {
		have = append(have, s.ID())
	}
	return r.each(servers, func(_ string, l *link) error {
		if l == nil {
			defer r.release(token)
			_, err := r.accept(b, proposed)
			return err
		}
		response, err := r.send(ctx, l, false, &exchange{Batch: b, Have: have, Release: token})
		if err == nil && response.Rejected != "" {
			err = errors.New(response.Rejected)
		}
		return err
	})
}

// distribute stores a revision, on this server last: if it died with the only copy, the history would fork at its return.
func (r *Replica) distribute(ctx context.Context, servers []string, b Batch, token string, urgent bool) (unsynced []string, err error) {
	others := slices.DeleteFunc(slices.Clone(servers), func(name string) bool { return name == r.opt.Name })
	failed := r.storeOn(ctx, others, b, token)
	if len(others) > 0 && len(failed) == len(others) && !urgent && r.View().Entry(b.Revisions[0].ID()) == nil {
		r.release(token)
		return nil, fmt.Errorf("no other server has confirmed the change (%s: %w); srrctl config history shows whether it was committed", others[0], failed[others[0]])
	}
	if err := r.storeOn(ctx, []string{r.opt.Name}, b, token)[r.opt.Name]; err != nil {
		if len(failed) < len(others) {
			err = fmt.Errorf("the change is committed on other servers, but not on this one: %w", err)
		}
		return nil, err
	}
	return slices.Sorted(maps.Keys(failed)), nil
}
