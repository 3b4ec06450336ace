package ocf

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"syscall"
	"time"

	"srr/internal/agent"
	"srr/internal/agent/process"
	"srr/internal/base/cgroup"
	"srr/internal/base/distro"
	"srr/internal/base/safepath"
)

const maxMetadata = 1 << 20

// describeTime bounds the action meta-data; tests shorten it.
var describeTime = 20 * time.Second

// description caches one call of meta-data. It serves all services of the agent until its file changes.
type description struct {
	file     fs.FileInfo
	done     chan struct{} // closed when the other fields are set
	metadata *Metadata
	err      error
}

var described = struct {
	sync.Mutex
	last  map[string]*description // by path
	known map[string]*Metadata    // the last metadata that was read successfully
}{last: map[string]*description{}, known: map[string]*Metadata{}}

// Describe returns the metadata of an agent that only root can change. If ctx ends, the agent keeps running, and the
// next caller gets its result.
func Describe(ctx context.Context, n Name) (*Metadata, error) {
	err := safepath.Program(n.Path())
	if errors.Is(err, fs.ErrNotExist) {
		return nil, notInstalled(n)
	}
	if err != nil {
		return nil, err
	}
	file, err := os.Stat(n.Path())
	if err != nil {
		return nil, err
	}
	d := describing(n, file)
	select {
	case <-d.done:
		return d.metadata, d.err
	case <-ctx.Done():
		return nil, &agent.Unvalidated{Why: "no metadata from " + string(n) + " in time"}
	}
}

// Known returns the last result of Describe, without disk access; nil: none yet.
func Known(n Name) *Metadata {
	described.Lock()
	defer described.Unlock()
	return described.known[n.Path()]
}

func describing(n Name, file fs.FileInfo) *description {
	described.Lock()
	defer described.Unlock()
	path := n.Path()
	if d := described.last[path]; d != nil && os.SameFile(d.file, file) && d.file.ModTime().Equal(file.ModTime()) && d.file.Size() == file.Size() {
		return d
	}
	d := &description{file: file, done: make(chan struct{})}
	described.last[path] = d
	go func() {
		defer close(d.done)
		d.metadata, d.err = readMetadata(n, path)
		described.Lock()
		defer described.Unlock()
		if d.err == nil {
			described.known[path] = d.metadata
		} else if described.last[path] == d {
			delete(described.last, path) // do not cache errors: a missing dependency may be installed later
		}
	}()
	return d
}

// readMetadata calls the agent as user nobody: check-config must be harmless.
func readMetadata(n Name, path string) (*Metadata, error) {
	ctx, cancel := context.WithTimeout(context.Background(), describeTime)
	defer cancel()
	cmd := process.QueryAsNobody(ctx, path, "meta-data")
	cmd.Env = append(n.environment(filepath.Base(path)), process.BaseEnv("")...)
	out := &bounded{full: cancel}
	cmd.Stdout = out
	err := cgroup.Start(cmd)
	if err == nil {
		err = cmd.Wait()
	}
	m, unreadable := parseMetadata(out.text)
	exit, _ := errors.AsType[*exec.ExitError](err)
	switch {
	case len(out.text) > maxMetadata:
		err = fmt.Errorf("it is longer than %d bytes", maxMetadata)
	case unreadable == nil: // some agents print the metadata and then fail
		return m, nil
	case ctx.Err() != nil:
		return nil, &agent.Unvalidated{Why: "no metadata from " + string(n) + " in time"}
	case err == nil:
		err = unreadable
	case errors.Is(err, fs.ErrNotExist):
		err = errors.New("the interpreter in its first line is not installed")
	case errors.Is(err, fs.ErrPermission), errors.Is(err, syscall.ENOEXEC), exit != nil && exit.Exited():
	default: // killed, or not started: no memory, too many processes
		return nil, &agent.Unvalidated{Why: err.Error()}
	}
	return nil, &ConfigError{
		What: fmt.Sprintf("read metadata of %s: %v", n, err),
		Hint: fmt.Sprintf("this must print it: runuser -u nobody -- env OCF_ROOT=%s %s meta-data", Root, path),
	}
}

// bounded buffers its input, and aborts when that exceeds maxMetadata.
type bounded struct {
	text []byte
	full func()
}

func (b *bounded) Write(p []byte) (int, error) {
	b.text = append(b.text, p...)
	if len(b.text) > maxMetadata {
		b.full()
		return 0, io.ErrShortWrite
	}
	return len(p), nil
}

func notInstalled(n Name) error {
	provider, kind := n.parts()
	m := &ConfigError{What: fmt.Sprintf("%s is not installed: there is no %s", n, n.Path()), Hint: "install the package that has it", Written: kind}
	if p := packages[provider]; p != "" {
		m.Hint = distro.Local().Install(p)
	}
	others, _ := os.ReadDir(filepath.Dir(n.Path()))
	for _, e := range others {
		m.Known = append(m.Known, e.Name())
	}
	return m
}
