package sharedconfig

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"srr/internal/base/atomicfile"
	"srr/internal/sharedconfig/history"
)

// Dir is the directory of the shared state, in paths.pki.
const Dir = "cluster"

// Batch is revisions, parents first, and texts of documents. It is the unit of storage and of replication.
type Batch struct {
	Revisions []history.Signed `json:"revisions,omitempty"`
	Texts     []string         `json:"texts,omitempty"`
}

// store keeps each accepted batch in a file of its own, named NUMBER-HEAD.json. One atomic write adds a revision with
// its documents, so a crash leaves the old head or the new one. Replaying the files in order gives the same log.
type store struct {
	dir      string
	last     uint64     // the number of the latest file
	lastHead history.ID // in its name, which outlasts damage to its content
	refused  int        // the size of the last batch that could not be written
}

func newStore(pki string) *store { return &store{dir: filepath.Join(pki, Dir, "history")} }

// load returns the intact batches, also after an error.
func (s *store) load() (batches []Batch, err error) {
	files, err := os.ReadDir(s.dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	for _, f := range files {
		stem, isJSON := strings.CutSuffix(f.Name(), ".json")
		number, head, _ := strings.Cut(stem, "-")
		n, bad := strconv.ParseUint(number, 10, 64)
		if !isJSON || bad != nil || s.lastHead.UnmarshalText([]byte(head)) != nil {
			continue // a temporary file
		}
		s.last = n
		var b Batch
		path := filepath.Join(s.dir, f.Name())
		text, bad := os.ReadFile(path)
		if bad == nil {
			bad = json.Unmarshal(text, &b)
		}
		if bad != nil {
			err = errors.Join(err, fmt.Errorf("read %s: %w", path, bad))
			continue
		}
		batches = append(batches, b)
	}
	return batches, err
}

func (s *store) append(b Batch, head history.ID) error {
	s.last++ // also after an error, which may have left the file
	text, err := json.Marshal(b)
	if err == nil {
		err = s.write(fmt.Sprintf("%010d-%s.json", s.last, head), text)
	}
	s.refused = 0
	if err != nil {
		s.refused = len(text)
	}
	return err
}

// probe checks that the disk has room for a revision with documents of this size.
func (s *store) probe(size int) error {
	const name, overhead = "probe", 4096
	if err := s.write(name, make([]byte, size+overhead)); err != nil {
		return err
	}
	return os.Remove(filepath.Join(s.dir, name))
}

// looksWritable reports whether the directory is neither read-only nor full. It writes nothing.
func (s *store) looksWritable() bool {
	var fs unix.Statfs_t
	if unix.Access(s.dir+"/.", unix.W_OK) != nil || unix.Statfs(s.dir, &fs) != nil {
		return false
	}
	return fs.Blocks == 0 || fs.Bfree > 0
}

// write returns an error without the name of the file, so that the text of its alarm does not change with each attempt.
func (s *store) write(name string, text []byte) error {
	err := writeFile(s.dir, name, text)
	if errno, ok := errors.AsType[syscall.Errno](err); ok {
		err = errno
	}
	if err != nil {
		return fmt.Errorf("store the history in %s: %w", s.dir, err)
	}
	return nil
}

// writeFile durably writes a file that only the owner can read, and creates its directory.
func writeFile(dir, name string, text []byte) error {
	if err := makeDir(dir); err != nil {
		return err
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	return atomicfile.WriteFile(root, name, text, 0o600)
}

// makeDir is os.MkdirAll, with durable directory entries.
func makeDir(dir string) error {
	if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := makeDir(filepath.Dir(dir)); err != nil {
		return err
	}
	parent, err := os.OpenRoot(filepath.Dir(dir))
	if err != nil {
		return err
	}
	defer parent.Close()
	if err := parent.Mkdir(filepath.Base(dir), 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return atomicfile.Sync(parent)
}

// replay returns the log of the stored batches. Root is that of the anchor, if the member has one.
func (s *store) replay(batches []Batch, root history.ID) (*history.Log, error) {
	var revisions []history.Signed
	for _, b := range batches {
		revisions = append(revisions, b.Revisions...)
	}
	// The signature of the root was verified before it was stored. Only its ID shows that it is damaged.
	log, _, err := (&history.Log{}).Add(revisions, func(history.Signed) bool { return true })
	if root != (history.ID{}) && log.Entry(s.lastHead) == nil {
		log, _, err = (&history.Log{}).Add(revisions, func(r history.Signed) bool { return r.ID() == root })
	}
	return log, err
}

// Anchor tells a member which history to fetch, when it is new or has lost its copy.
type Anchor struct {
	Root history.ID `json:"root"`
	Head history.ID `json:"head"` // the revision that has admitted the member; no earlier one comes into force
}

const anchorFile = "anchor.json"

// WriteAnchor prepares the PKI directory of a member that has just enrolled.
func WriteAnchor(pki string, a Anchor) error {
	text, err := json.Marshal(a)
	if err != nil {
		return err
	}
	return writeFile(filepath.Join(pki, Dir), anchorFile, text)
}

func readAnchor(pki string) (a Anchor, err error) {
	text, err := os.ReadFile(filepath.Join(pki, Dir, anchorFile))
	if err != nil {
		return a, err
	}
	return a, json.Unmarshal(text, &a)
}
