package process

import (
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"srr/internal/agent"
	"srr/internal/service"
)

const (
	keepOutput = 64 << 10 // bytes of each stream that are kept
	maxOutput  = 4 << 20  // bytes that a stream may grow to before it is trimmed
)

// Outputs returns what the last call of each primitive printed. Outputs are in
// files, not pipes: a daemon that `start` leaves behind may go on writing when
// srrd has died, and what it wrote is still there when srrd is back.
func (s *Service) Outputs() []agent.Output {
	var all []agent.Output
	for p := range service.NumPrimitives {
		out, info := tail(s.outPath(p, "out"))
		err, _ := tail(s.outPath(p, "err"))
		if info != nil {
			all = append(all, agent.Output{Primitive: p, Stdout: out, Stderr: err, At: info.ModTime()})
		}
	}
	return all
}

// Print keeps text as the output of a primitive that runs no process.
func (s *Service) Print(p service.Primitive, text string) {
	_ = os.WriteFile(s.outPath(p, "out"), []byte(text), 0o600)
}

func (s *Service) outPath(p service.Primitive, stream string) string {
	return filepath.Join(s.dir, p.String()+"."+stream)
}

// streams are the two output files of a call.
type streams struct {
	out, err *os.File
	rewrite  func(string) string // see Command
}

func (s *Service) openStreams(p service.Primitive) (streams, error) {
	out, err := openStream(s.outPath(p, "out"))
	if err != nil {
		return streams{}, err
	}
	errs, err := openStream(s.outPath(p, "err"))
	if err != nil {
		out.Close()
		return streams{}, err
	}
	return streams{out: out, err: errs}, nil
}

// openStream opens in append mode, so that all writers continue at the start of a truncated file. Its directory may
// have been removed since srrd started.
func openStream(path string) (*os.File, error) {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return nil, err
	}
	return os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_TRUNC|os.O_APPEND|unix.O_NOFOLLOW, 0o600)
}

func (f streams) Close() { _, _ = f.out.Close(), f.err.Close() }

// trim cuts the streams back if they have grown beyond limit.
func (f streams) trim(limit int64) {
	trimFile(f.out, limit)
	trimFile(f.err, limit)
}

func tail(path string) ([]byte, os.FileInfo) {
	f, err := os.Open(path)
	if err != nil {
		return nil, nil
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, nil
	}
	return readTail(f, info.Size()), info
}

func readTail(f *os.File, size int64) []byte {
	from := max(0, size-keepOutput)
	b, _ := io.ReadAll(io.NewSectionReader(f, from, min(size, keepOutput)))
	return b
}

// lastLine returns the last line of stderr that is not noise.
func (f streams) lastLine(noise func(string) bool) string {
	info, err := f.err.Stat()
	if err != nil {
		return ""
	}
	text := string(readTail(f.err, info.Size()))
	if f.rewrite != nil {
		text = f.rewrite(text)
	}
	lines := strings.Split(text, "\n")
	for _, line := range slices.Backward(lines) {
		line := OneLine(line)
		if line != "" && (noise == nil || !noise(line)) {
			return line
		}
	}
	return ""
}

// guard trims the streams while a call runs, until done is closed.
func (f streams) guard(done <-chan struct{}) {
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			f.trim(maxOutput)
		case <-done:
			return
		}
	}
}
