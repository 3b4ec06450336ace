package follower

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"

	"srr/internal/mirror/disk"
	"srr/internal/mirror/history"
)

// A standalone follower has only a device and a history, as after a reinstallation or on another host. It is an ordinary
// process without a source, until a token gives it one.

// standaloneName is its default name. Only the source knows that of the service.
const standaloneName = "copy"

// MayStandAlone reports whether the device is that of a former follower. For one that still has a source, a missing token
// means that the command which was to print it has failed.
func (o *Setup) MayStandAlone() bool {
	h, err := disk.Location{Device: o.Device, Metadata: o.Metadata}.ReadHead()
	if o.Device == "" || err != nil || !h.Follows {
		return false
	}
	s, err := Home{Dir: o.Dir, Name: o.existingName()}.Load()
	return err != nil || s.Standalone
}

// existingName returns the follower of this host that has the device, or "". A token without a device is for the only
// follower, if that has had no service to be named after.
func (o *Setup) existingName() string {
	names, _ := Names(o.Dir)       // merge reports a directory that cannot be read
	wanted, _ := os.Stat(o.Device) // nil is no file's equal
	for _, name := range names {
		s, err := Home{Dir: o.Dir, Name: name}.Load()
		if err != nil || !s.Promoted.IsZero() {
			continue
		}
		device, _ := os.Stat(s.Device)
		isImplied := o.Device == "" && len(names) == 1 && (s.Standalone || name == standaloneName)
		if isImplied || os.SameFile(wanted, device) {
			return name
		}
	}
	return ""
}

// prepareStandalone checks that the device and the history belong together, and are unused. It never replaces either.
// The former --keep is unknown, so the default is long enough for all points.
func (o *Setup) prepareStandalone(s *Settings) error {
	h, err := s.Location().ReadHead()
	if err != nil || !h.Follows {
		return fmt.Errorf("%s is not the device of a follower, so %w", s.Device, ErrNeedsToken)
	}
	s.Image = h.ID
	if err := o.checkOwner(s); err != nil {
		return err
	}
	if err := s.Location().Rebind(); err != nil {
		return err
	}
	st, err := o.openStore(s)
	if err != nil {
		return err
	}
	defer st.close()
	s.Keep = cmp.Or(s.Keep, max(DefaultKeep, st.Span().Truncate(time.Hour)+time.Hour))
	return nil
}

func (o *Setup) checkOwner(s *Settings) error {
	dir, err := o.openDirectory(s.History)
	if err != nil {
		return err
	}
	defer dir.close()
	owner, err := history.Owner(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("the history in %s: %w", s.History, err)
	}
	if owner != s.Image {
		return fmt.Errorf("%s does not have the history of %s: check the path, and that its file system is mounted", s.History, s.Device)
	}
	return nil
}
