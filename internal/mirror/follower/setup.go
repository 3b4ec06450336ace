package follower

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"

	"srr/internal/mirror"
	"srr/internal/mirror/disk"
	"srr/internal/mirror/history"
	"srr/internal/mirror/server"
)

// Setup describes a follower that is to start, or to change.
type Setup struct {
	Home // without a Name, it gets that of the service at the source
	// Token may be nil for a follower that exists. So may the paths and Keep be empty. A new follower without a token is
	// standalone: it needs the device and the history of a former one.
	Token                     *Token
	Device, Metadata, History string
	Keep                      time.Duration
	Overwrite                 bool // the device may have data, or have lost its history
	EndsTakeover              bool // the operator agrees that the source replaces the writes of this host
	// Release makes the cluster of this host give up a device that is, or was, one of its replicas.
	Release func(ctx context.Context, device string) error
}

// Start prepares the device and the history, and stores the settings. It ends a running process of that follower, and leaves it to
// the caller to start one, also after an error. It can be repeated if it is interrupted.
func (o *Setup) Start(ctx context.Context) error {
	s := Settings{Seed: newSeed()}
	var w *server.Welcome
	var err error
	if o.Token != nil {
		s.Source = o.Token.Source
		s.Token = o.Token.Seed
		if w, err = o.describe(ctx, &s); err != nil {
			return err
		}
	}
	o.Name = cmp.Or(o.Name, o.existingName(), s.Service, standaloneName)
	if err := o.Check(); err != nil {
		return err
	}
	if err := o.merge(&s); err != nil {
		return err
	}
	if err := checkUnused(&s); err != nil {
		return err
	}
	if err := o.End(ctx); err != nil {
		return err
	}
	lock, err := o.lock()
	if err != nil {
		return err
	}
	defer lock.Close()
	if s.Standalone {
		err = o.prepareStandalone(&s)
	} else {
		err = o.prepare(ctx, &s, w)
	}
	if err != nil {
		return err
	}
	return o.store(&s)
}

// ErrNeedsToken reports that a Setup is not possible without a token.
var ErrNeedsToken = errors.New("follow start needs a token: srrctl mirror follower SERVICE on the source prints one")

// ErrEndsTakeover reports that a Setup needs EndsTakeover.
var ErrEndsTakeover = errors.New("this host has taken over, and with a token it follows the source's data again")

// checkUnused refuses a device that is in use through a loop device, which its exclusive opening does not notice. One that
// follows already may keep its readers, as from srrd expose-replica.
func checkUnused(s *Settings) error {
	if h, err := s.Location().ReadHead(); err == nil && h.Follows {
		return disk.CheckLoops(s.Device, disk.WritableLoops)
	}
	return disk.CheckLoops(s.Device, disk.AllLoops)
}

// describe asks the source about its disk. That does not use the token up.
func (o *Setup) describe(ctx context.Context, s *Settings) (*server.Welcome, error) {
	conn, err := dialAny(ctx, s, server.FollowerHello{}, func(*server.Welcome) bool { return true })
	if err != nil {
		return nil, fmt.Errorf("no node of the source admits this host: %w", err)
	}
	defer conn.Close()
	s.Service = conn.Service
	return &conn.Welcome, nil
}

// merge completes the settings from the command and from those of an existing follower.
func (o *Setup) merge(s *Settings) error {
	old, err := o.Load()
	isNew := errors.Is(err, fs.ErrNotExist) || err == nil && !old.Promoted.IsZero()
	switch {
	case isNew && o.Token == nil && o.Device == "":
		return ErrNeedsToken
	case isNew && o.Token == nil:
		old = Settings{}
		s.Standalone = true
		s.Source = &server.Source{}
	case isNew:
		old = Settings{Keep: DefaultKeep}
	case err != nil:
		return err
	case cmp.Or(o.Device, old.Device) != old.Device:
		return fmt.Errorf("the follower %s uses %s. For a second one give --name; to replace it, first run srrctl follow stop", o.Name, old.Device)
	case o.Token == nil:
		*s = old
	case !old.TookOver.IsZero() && !o.EndsTakeover:
		return ErrEndsTakeover
	}
	s.Device = cmp.Or(o.Device, old.Device)
	s.Metadata = cmp.Or(o.Metadata, old.Metadata)
	s.History = cmp.Or(o.History, old.History)
	s.Keep = cmp.Or(o.Keep, old.Keep)
	if s.Device == "" || s.History == "" {
		return errors.New("a new follower needs --device and --history")
	}
	return nil
}

// releaseTime is how long the mirror process may take to close a device.
const releaseTime = 15 * time.Second

// prepare makes the device an image with a history. w is nil without a token, and then the device must be an image already.
func (o *Setup) prepare(ctx context.Context, s *Settings, w *server.Welcome) error {
	if err := os.MkdirAll(s.History, 0o700); err != nil {
		return fmt.Errorf("create the history: %w", err)
	}
	dir, err := o.openDirectory(s.History)
	if err != nil {
		return err
	}
	defer dir.close()
	owner, err := history.Owner(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("the history in %s: %w. Restore it, or name an empty directory", s.History, err)
	}
	h, err := s.Location().ReadHead()
	isRelated := err == nil && (w == nil || h.Related(&w.Shape))
	s.Image = imageID(&h)
	switch {
	case w == nil && (err != nil || !h.Follows):
		return fmt.Errorf("%s is not the device of a follower: check the path, or give a new token", s.Device)
	case !isRelated && h.Follows && owner == s.Image: // It may be all that is left of a destroyed source.
		return fmt.Errorf("the token is for another disk than the one whose copy is on %s. To fill that disk from the copy, "+
			"run srrctl mirror restore %s there, and srrctl follow restore POINT here. "+
			"Only to erase the copy, give --overwrite and an empty directory", s.Device, s.Service)
	case owner != "" && (!isRelated || owner != s.Image):
		return fmt.Errorf("%s has the history of another device or disk: name an empty directory", s.History)
	case isRelated && h.Follows && owner != "":
		return nil
	case isRelated && h.Follows && h.Generation > 1 && !o.Overwrite: // A new history would make the present one useless.
		return fmt.Errorf("%s does not have the history of %s: check the path, and that its file system is mounted. If the history is lost, give --overwrite", s.History, s.Device)
	case isRelated && !h.Follows:
		if err := checkLayout(s, &h, &w.Shape); err != nil {
			return err
		}
		if err := o.Release(ctx, s.Device); err != nil {
			return err
		}
	case !isRelated:
		if err := o.create(s, &w.Shape); err != nil {
			return err
		}
	}
	return convert(ctx, s, dir)
}

// imageID returns the ID that a replica has as an image. No record lists it, and a repeated setup finds the same.
func imageID(h *mirror.Head) string {
	if h.Follows {
		return h.ID
	}
	sum := sha256.Sum256(fmt.Appendf(nil, "image of %s at %d", h.ID, h.Generation))
	return hex.EncodeToString(sum[:8])
}

func newID() string {
	id := make([]byte, mirror.PointIDLength/2)
	_, _ = rand.Read(id) // it never fails
	return hex.EncodeToString(id)
}

// checkLayout refuses a header that could not serve the source's disk with the same sectors.
func checkLayout(s *Settings, h, shape *mirror.Head) error {
	if want := cmp.Or(shape.Sector, mirror.BlockSize); cmp.Or(h.Sector, mirror.BlockSize) != want {
		return fmt.Errorf("the disk has sectors of %d bytes, which need external metadata: give --metadata FILE, as the key mirror.metadata of the cluster that would run it", want)
	}
	return checkShape(h, shape, s.Device)
}

// create writes the header of a new image.
func (o *Setup) create(s *Settings, shape *mirror.Head) error {
	h := mirror.Head{Mirror: shape.Mirror, ID: newID(), Geometry: shape.Geometry, Generation: 1, Format: mirror.LatestFormat, Resyncing: true, Follows: true}
	if s.Metadata != "" {
		h.Sector = cmp.Or(shape.Sector, mirror.BlockSize)
	}
	if err := checkLayout(s, &h, shape); err != nil {
		return err
	}
	s.Image = h.ID
	err := s.Location().Create(h, o.Overwrite, disk.MetaDisk{})
	_, isReplica := errors.AsType[*disk.ReplicaError](err)
	if isReplica || mirror.CodeOf(err) == mirror.FaultOccupied {
		return fmt.Errorf("%s has %s on it: if that is not needed, give --overwrite", s.Device, cmp.Or(s.Location().Content(), "data"))
	}
	return err
}

// convert gives a device a new history. The content of a former replica becomes its first point, which the source has not
// confirmed: it may be of any age.
func convert(ctx context.Context, s *Settings, dir *directory) error {
	var d *disk.Disk
	err := disk.WhenReleased(ctx, releaseTime, func() (err error) {
		d, err = s.Location().Open()
		return err
	})
	if err != nil {
		return err
	}
	defer d.Close()
	if err := d.Sync(); err != nil {
		return err
	}
	h := d.Head()
	s.Image = imageID(&h)
	var first *history.Point
	if now := time.Now(); !h.Resyncing {
		first = &history.Point{ID: newID(), Size: h.Size, Pad: h.Pad, Time: now, Received: now, Pinned: "the content of the device before it followed"}
	}
	if err := history.Create(dir, &image{Disk: d}, s.Image, first); err != nil {
		return fmt.Errorf("create the history in %s: %w", s.History, err)
	}
	h.ID = s.Image
	h.Format = mirror.LatestFormat
	h.Resyncing = true
	h.Follows = true
	h.Blank = false
	h.Restoring = false
	return d.SaveHead(h)
}
