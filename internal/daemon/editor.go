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
	"srr/internal/console"
	"srr/internal/daemon/services"
)

// editor edits the files of services for the console.
type editor struct {
	d     *Daemon
	state string // paths.state
}

// Versions implements console.Configurator.
func (c *editor) Versions(_ context.Context, name string) ([]console.Version, error) {
	if !config.ValidName(name) {
		return nil, nil
	}
	return versions(c.state, name)
}

// Text implements console.Configurator.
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
	next, err := c.validate(ctx, name, text)
	if err != nil {
		return config.Plan{}, err
	}
	c.d.awaitDeactivation(ctx, next)
	var plan config.Plan
	var known config.Problems
	if err := c.d.inLoop(ctx, func() {
		plan, known = config.PlanReload(c.d.config.Load().Config, next, c.d.running()), c.d.config.Load().Warnings
	}); err != nil {
		return config.Plan{}, err
	}
	if list := newWarnings(next, name, known); len(list) > 0 {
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
	next, err := c.write(name, text)
	if err != nil {
		return api.Reply{}, configRefusal(err)
	}
	var live []config.Change
	if loopErr := c.d.inLoop(context.WithoutCancel(ctx), func() { live, err = c.d.applyChanges(next, false) }); loopErr != nil {
		return api.Reply{}, fmt.Errorf("the file was written and takes effect when srrd next starts: %w", loopErr)
	}
	if err != nil {
		_, undone := c.write(name, string(old))
		return api.Reply{}, errors.Join(err, undone)
	}
	return api.Reply{Text: inForce(len(live)), Warnings: changeList(live), Changes: changeList(live)}, nil
}

// newWarnings returns the warnings about the file of a service, and any others that are new. A newly written definition
// must be free of warnings, although srrd would start with them.
func newWarnings(next *config.Config, name string, known config.Problems) (list []string) {
	s := next.Service(name)
	for _, p := range next.Warnings {
		if s != nil && (p.File == s.Where.File || !slices.ContainsFunc(known, func(k config.Problem) bool { return k.Message == p.Message })) {
			list = append(list, p.Error())
		}
	}
	return list
}

// validate loads the configuration as it would be with the text, or without the service if the text is empty.
func (c *editor) validate(ctx context.Context, name, text string) (next *config.Config, err error) {
	if text == "" {
		next, err = config.CheckDelete(ctx, c.d.opt.Config, name, services.Prober{})
	} else {
		next, err = config.CheckService(ctx, c.d.opt.Config, name, []byte(text), services.Prober{})
	}
	if ctx.Err() != nil {
		return nil, fmt.Errorf("validate the configuration; nothing was changed: %w", ctx.Err())
	}
	return next, configRefusal(err)
}

// write saves or deletes the file of a service. The agents must have been validated.
func (c *editor) write(name, text string) (*config.Config, error) {
	if text == "" {
		return config.DeleteService(c.d.opt.Config, name, nil)
	}
	return config.SaveService(c.d.opt.Config, name, []byte(text), nil)
}

// configRefusal converts a configuration error into a refusal. It returns nil for nil.
func configRefusal(err error) error {
	if err == nil {
		return nil
	}
	return &api.Refusal{Rule: "configuration", Text: "the configuration has errors", List: problemList(err)}
}
