package process

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// A service's output is trimmed as soon as it takes much space, not a minute later.
func TestOutputIsCutByItsSize(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "web", "start.out")
	if err := os.Mkdir(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	go (&Host{RunDir: dir}).TrimWhile(t.Context())
	out, err := os.OpenFile(path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	defer out.Close()
	line := []byte(strings.Repeat("x", 99) + "\n")
	for range 2 {
		if _, err := out.Write(bytes.Repeat(line, 5*maxOutput/len(line))); err != nil {
			t.Fatal(err)
		}
		for began := time.Now(); ; time.Sleep(time.Millisecond) {
			if info, err := os.Stat(path); err == nil && info.Size() == keepOutput {
				break
			}
			if time.Since(began) > trimEvery/2 {
				t.Fatal("it is not cut")
			}
		}
	}
}

// A service controls its standard output, so only a deleted output file is trimmed through the descriptor.
func TestOnlyDeletedOutputIsCutByItsDescriptor(t *testing.T) {
	h := &Host{RunDir: t.TempDir()}
	for _, c := range []struct {
		path         string
		deleted, cut bool
	}{
		{filepath.Join(h.RunDir, "start.out"), true, true},
		{filepath.Join(h.RunDir, "data (deleted)"), false, false},
		{filepath.Join(t.TempDir(), "data"), true, false},
	} {
		f, err := os.Create(c.path)
		if err == nil {
			err = f.Truncate(2 * maxOutput)
		}
		if err == nil && c.deleted {
			err = os.Remove(c.path)
		}
		if err != nil {
			t.Fatal(err)
		}
		h.trimDeleted(fmt.Sprintf("/proc/self/fd/%d", f.Fd()))
		if info, err := f.Stat(); err != nil || (info.Size() == keepOutput) != c.cut {
			t.Errorf("%s: want cut: %v; %v", c.path, c.cut, err)
		}
		f.Close()
	}
}
