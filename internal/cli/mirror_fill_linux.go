package cli

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"srr/internal/api"
	"srr/internal/mirror/fill"
	"srr/internal/mirror/server"
)

// filling is a mirror create --fill in progress.
type filling struct {
	*app
	change api.MirrorChange
	job    fill.Job
}

// createFilled copies a directory to the local device, and then has the mirror created from that.
func (a *app) createFilled(ctx context.Context, c api.MirrorChange, dir string) (api.Reply, error) {
	f := filling{app: a, change: c, job: fill.Job{FileSystem: c.Make, Overwrite: c.Overwrite}}
	f.change.Do = api.MirrorFill
	f.change.Make = ""
	f.change.Fill = &api.Fill{}
	err := f.plan(ctx, dir)
	if err == nil {
		err = f.copy(ctx)
	}
	if ctx.Err() != nil {
		return api.Reply{}, errors.New("interrupted; the mirror was not created, and the command can be repeated")
	}
	if err != nil {
		return api.Reply{}, err
	}
	return f.create(ctx)
}

// plan runs all checks, and changes nothing.
func (f *filling) plan(ctx context.Context, dir string) (err error) {
	f.job.Source, err = fill.Survey(ctx, dir)
	if err != nil {
		return &api.Refusal{Rule: "mirror", Text: err.Error()}
	}
	owners, all, err := f.job.Source.Owners(ctx)
	if err != nil {
		return err
	}
	if !all {
		f.printError("warning: the files have so many owners that only those with the lowest IDs are compared")
	}
	f.change.Fill.Owners = owners
	reply, err := f.step(ctx, api.FillStepPlan)
	if err != nil {
		return err
	}
	if reply.Fill == nil || reply.Fill.Boot != server.BootID() { // the socket may be forwarded
		return f.usage(errFillIsLocal)
	}
	f.job.FillPlan = *reply.Fill
	if err := f.job.Check(); err != nil {
		return &api.Refusal{Rule: "mirror", Text: err.Error()}
	}
	for _, w := range append(reply.Warnings, f.job.Warnings()...) {
		f.printError("warning: %s", w)
	}
	f.printStep(reply.Text)
	return nil
}

func (f *filling) copy(ctx context.Context) error {
	if f.change.Overwrite {
		if _, err := f.step(ctx, api.FillStepErase); err != nil {
			return err
		}
	}
	source := f.job.Source
	view := progressView{app: f.app}
	f.job.Progress = func(done int64) {
		view.show([]progress{{what: "copy " + source.Dir, done: done, total: source.Bytes}})
	}
	err := f.job.Run(ctx)
	view.clear()
	if err != nil {
		return fmt.Errorf("the mirror was not created: %w", err)
	}
	f.printStep("copied " + api.ByteSize(source.Bytes) + " from " + source.Dir)
	return nil
}

// create returns no refusal, whose exit code promises that nothing has changed.
func (f *filling) create(ctx context.Context) (reply api.Reply, err error) {
	source := f.job.Source.Dir
	renamed, err := f.job.VacateMountPoint()
	if renamed != "" {
		f.printStep("renamed " + source + " to " + renamed + ", to make room for the mount")
		source = renamed
	}
	if err == nil {
		f.change.Fill.ID = f.job.ID
		reply, err = f.step(ctx, api.FillStepCreate)
	}
	if err == nil {
		return reply, nil
	}
	cause := err.Error()
	if refusal, refused := errors.AsType[*api.Refusal](err); refused {
		cause = strings.Join(append([]string{refusal.Text}, refusal.List...), "; ")
	}
	return reply, fmt.Errorf("create the mirror from the copy: %s; unless srrctl show %s lists replicas, "+
		"repeat the command with --fill %s", cause, f.change.Service, source)
}

func (f *filling) step(ctx context.Context, step string) (api.Reply, error) {
	f.change.Fill.Step = step
	return f.whenReady(ctx, func() (api.Reply, error) { return f.client.ChangeMirror(ctx, f.change) })
}
