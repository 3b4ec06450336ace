package daemon

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"time"

	"srr/internal/api"
	"srr/internal/config"
	"srr/internal/console/backend"
)

// editor edits the files of services for the console.
type editor struct {
	d     *Daemon
	state string // paths.state
}

// Versions implements backend.Configurator.
func (c *editor) Versions(_ context.Context, name string) ([]backend.Version, error) {
	if !config.ValidName(name) {
		return nil, nil
	}
	return versions(c.state, name)
}

// Text implements backend.Configurator.
func (c *editor) Text(_ context.Context, name string) (string, error) {
	text, err := config.ServiceText(c.d.opt.Config, name)
	if errors.Is(err, fs.ErrNotExist) {
		return "", fmt.Errorf("%w: %w", err, api.ErrNotFound)
	}
	return string(text), configRefusal(err)
}

// Check implements apiserver.Editor.
func (c *editor) Check(ctx context.Context, name, text string) (api.Draft, error) {
	plan, err := c.plan(ctx, name, text)
	return api.Draft{Live: changeList(plan.Live), Blocked: changeList(plan.Of(name))}, err
}

// plan returns the changes that the text would cause, or refuses it.
func (c *editor) plan(ctx context.Context, name, text string) (config.Plan, error) {
	next, err := c.edit(name, text).Load(ctx, c.d.prober())
	if ctx.Err() != nil {
		return config.Plan{}, fmt.Errorf("validate the configuration; nothing was changed: %w", ctx.Err())
	}
	if err != nil {
		return config.Plan{}, configRefusal(err)
	}
	c.d.awaitDeactivation(ctx, next)
	plan, err := c.d.preview(ctx, next)
	if err != nil {
		return config.Plan{}, err
	}
	if list := newWarnings(next, name, c.d.config.Load().Warnings); len(list) > 0 {
		return config.Plan{}, &api.Refusal{Rule: "configuration", Text: "the configuration has errors", List: list}
	}
	return plan, nil
}

// Save implements apiserver.Editor. Blocked changes are refused before anything is written, so that the next start does
// not read them. Once the file is written it is applied, even if the client has gone.
func (c *editor) Save(ctx context.Context, name, text string) (api.Reply, error) {
	c.d.reloading.Lock()
	defer c.d.reloading.Unlock()
	plan, err := c.plan(ctx, name, text)
	if err != nil {
		return api.Reply{}, err
	}
	if blocked := plan.Of(name); len(blocked) > 0 {
		r := &api.Refusal{Rule: "active", Text: "the service is active on this node; nothing was changed", List: changeList(blocked), Advice: "srrctl deactivate " + name}
		if blocked[0].Reason == config.AddressTaken { // deactivating the service would not free the address
			r.Rule, r.Text, r.Advice = "address", "an address still belongs to another service; nothing was changed", "first remove the address from the other service, on each node"
		}
		return api.Reply{}, r
	}
	old, missing := config.ServiceText(c.d.opt.Config, name)
	if missing == nil {
		if err := keepVersion(c.state, name, string(old), time.Now()); err != nil {
			return api.Reply{}, err
		}
	}
	next, err := c.edit(name, text).Save()
	if err != nil {
		return api.Reply{}, configRefusal(err)
	}
	o, err := c.d.adopt(context.WithoutCancel(ctx), next, refuseBlocked)
	if _, refused := errors.AsType[*api.Refusal](err); refused {
		_, undone := c.edit(name, string(old)).Save()
		return api.Reply{}, errors.Join(err, undone)
	}
	if err != nil {
		return api.Reply{}, fmt.Errorf("the file was written and takes effect when srrd next starts: %w", err)
	}
	return api.Reply{Text: inForce(len(o.applied)), Warnings: changeList(o.applied), Changes: changeList(o.applied)}, nil
}

// newWarnings returns the warnings about the file of a service, and any others that are new. A newly written definition
// must be free of all but advisory warnings, although srrd would start with them.
func newWarnings(next *config.Config, name string, known config.Problems) (list []string) {
	s := next.Service(name)
	for _, p := range next.Warnings {
		if p.Advisory {
			continue
		}
		if s != nil && (p.File == s.Where.File || !slices.ContainsFunc(known, func(k config.Problem) bool { return k.Message == p.Message })) {
			list = append(list, p.Error())
		}
	}
	return list
}

// edit returns the edit that gives a service the text, or deletes it if the text is empty.
func (c *editor) edit(name, text string) config.Edit {
	e := config.Edit{Path: c.d.opt.Config, Service: name}
	if text != "" {
		e.Text = []byte(text)
	}
	return e
}

// configRefusal converts a configuration error into a refusal. It returns nil for nil.
func configRefusal(err error) error {
	if err == nil {
		return nil
	}
	return &api.Refusal{Rule: "configuration", Text: "the configuration has errors", List: problemList(err)}
}
