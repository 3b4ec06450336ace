// Package follower is the process that keeps a distant copy of a mirrored disk with its history, and what srrctl needs
// to set it up and control it. It needs no srrd and no certificate, and listens on no port.
package follower

import (
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"srr/internal/base/atomicfile"
	"srr/internal/mirror/disk"
	"srr/internal/mirror/server"
)

// DefaultDir has the settings and the control socket of each follower of this host.
const DefaultDir = "/var/lib/srr-follow"

// DefaultKeep is how long points are kept.
const DefaultKeep = 24 * time.Hour

// Home identifies a follower of this host.
type Home struct {
	Dir, Name string
	// Room returns the free bytes of the history's directory; nil: its file system is asked.
	Room func(dir string) (int64, error)
}

var validName = regexp.MustCompile(`^[a-zA-Z0-9][a-zA-Z0-9_.-]{0,63}$`)

// Check refuses a name that cannot be that of a file and a unit.
func (h Home) Check() error {
	if !validName.MatchString(h.Name) {
		return fmt.Errorf("%.80q is not the name of a follower: give --name with at most 64 letters, digits, dots, dashes and underscores", h.Name)
	}
	return nil
}

// Unit returns the name of its systemd unit.
func (h Home) Unit() string { return "srr-follow@" + h.Name + ".service" }

func (h Home) path(suffix string) string { return filepath.Join(h.Dir, h.Name+suffix) }

// Names lists the followers in a directory.
func Names(dir string) (names []string, err error) {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	for _, e := range entries {
		if name, is := strings.CutSuffix(e.Name(), ".json"); is && validName.MatchString(name) {
			names = append(names, name)
		}
	}
	return names, err
}

const settingsFormat = 1

// Settings is what a follower stores outside its device and its history.
type Settings struct {
	Format   int           `json:"format"`
	Device   string        `json:"device"`
	Metadata string        `json:"metadata,omitempty"`
	Image    string        `json:"image"` // the ID in the device's header
	History  string        `json:"history"`
	Keep     time.Duration `json:"keep_ns"`

	// Standalone: it was started from its device and its history, without a token. Source is then empty, but not nil.
	Standalone bool `json:"standalone,omitempty"`

	Source  *server.Source `json:"source"`
	Service string         `json:"service"` // its name at the source
	// Seed is that of the follower's key. Token is that of its token, until the source has exchanged it.
	Seed  []byte `json:"seed"`
	Token []byte `json:"token,omitempty"`

	// TookOver is since when this host runs on a point instead of following; zero: it does not.
	TookOver time.Time `json:"took_over,omitzero"`
	// Promoted is the time of the point that the device was given; zero: it still follows.
	Promoted      time.Time `json:"promoted,omitzero"`
	PromotedPoint string    `json:"promoted_point,omitempty"` // its ID; 1.1.0 has not stored it
	PromotedAs    string    `json:"promoted_as,omitempty"`    // as in Request.Named
	Planned       bool      `json:"planned,omitempty"`        // the source had stopped before the promotion
	// MustStop: this site has taken over, and the source has not confirmed that yet.
	MustStop bool `json:"must_stop,omitempty"`
	// Supersede is the request for that, also after it was confirmed; nil with MustStop: a plain stop, as 1.1.0 has asked for.
	Supersede *server.Supersession `json:"supersede,omitempty"`
	// SourceHistory is the latest history that the source has named.
	SourceHistory uint32 `json:"source_history,omitempty"`
	// Stops has the tags of the requests to stop that are neither completed nor withdrawn, the newest first.
	Stops []string `json:"stops,omitempty"`
}

// Location returns where the image is.
func (s *Settings) Location() disk.Location {
	return disk.Location{Device: s.Device, Metadata: s.Metadata}
}

func (s *Settings) keys() []ed25519.PrivateKey {
	if s.Seed == nil {
		return nil
	}
	keys := []ed25519.PrivateKey{ed25519.NewKeyFromSeed(s.Seed)}
	if len(s.Token) == ed25519.SeedSize {
		keys = append(keys, ed25519.NewKeyFromSeed(s.Token))
	}
	return keys
}

// Load reads the settings. The error wraps fs.ErrNotExist if there is no such follower.
func (h Home) Load() (s Settings, err error) {
	text, err := os.ReadFile(h.path(".json"))
	if err != nil {
		return s, fmt.Errorf("read the settings of the follower %s: %w", h.Name, err)
	}
	err = json.Unmarshal(text, &s)
	isSourceValid := s.Source.IsComplete() || s.Standalone && s.Source != nil
	switch {
	case s.Format > settingsFormat:
		return s, fmt.Errorf("%s has format %d, and this version supports up to %d: upgrade SRR", h.path(".json"), s.Format, settingsFormat)
	case err != nil || len(s.Seed) != ed25519.SeedSize || !isSourceValid:
		return s, fmt.Errorf("%s is damaged: delete it, and repeat srrctl follow start with --device and --history; the points stay", h.path(".json"))
	}
	return s, nil
}

func (h Home) store(s *Settings) error {
	s.Format = settingsFormat
	text, err := json.MarshalIndent(s, "", "  ")
	if err != nil {
		return err
	}
	dir, err := os.OpenRoot(h.Dir)
	if err != nil {
		return err
	}
	defer dir.Close()
	return atomicfile.WriteFile(dir, h.Name+".json", append(text, '\n'), 0o600)
}

// lock excludes the process and other commands until the file is closed.
func (h Home) lock() (*os.File, error) {
	if err := os.MkdirAll(h.Dir, 0o700); err != nil {
		return nil, err
	}
	return atomicfile.Lock(h.path(".lock"), errRunning)
}

var errRunning = errors.New("the follower's process is running")

// Forget removes the settings of a follower whose process has ended. Its device and its history stay.
func (h Home) Forget() error {
	lock, err := h.lock()
	if err != nil {
		return err
	}
	defer lock.Close()
	return errors.Join(os.Remove(h.path(".json")), os.Remove(h.path(".lock")))
}
