package container

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"

	"srr/internal/agent"
)

// Needs implements agent.Preflighter. All images of an engine are inspected by one command.
func (a *Agent) Needs() []agent.Need {
	return []agent.Need{{Source: cmp.Or(a.opts.Engine, "container engine"), Item: a.opts.Image, Validate: a.validateImages}}
}

func (a *Agent) validateImages(ctx context.Context, images []string) []error {
	e, err := findEngine(a.opts.Engine, a.path)
	if err != nil {
		return slices.Repeat([]error{err}, len(images))
	}
	return e.hasImages(ctx, images)
}

// hasImages returns an error for each image. The engines word their errors differently, so missing images are found by
// bisection. Any other error, such as Docker's without its daemon, applies to all images.
func (e engine) hasImages(ctx context.Context, images []string) []error {
	err := e.inspectImages(ctx, images...)
	switch half := len(images) / 2; {
	case !errors.Is(err, errNoImage):
		return slices.Repeat([]error{err}, len(images))
	case half > 0:
		return append(e.hasImages(ctx, images[:half]), e.hasImages(ctx, images[half:])...)
	}
	return []error{fmt.Errorf("the image %s is not on this node; as root: %s pull %[1]s", images[0], e.name)}
}

// noImage matches the errors of Docker and Podman for a missing image.
var noImage = regexp.MustCompile(`(?i)no such image|image not known`)

var errNoImage = errors.New("an image is missing")

// inspectImages returns errNoImage if this node lacks any of the images.
func (e engine) inspectImages(ctx context.Context, images ...string) error {
	_, err := e.run(ctx, append([]string{"image", "inspect", "--format", "{{.Id}}"}, images...)...)
	if err != nil && noImage.MatchString(err.Error()) {
		return errNoImage
	}
	return err
}
