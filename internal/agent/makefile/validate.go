package makefile

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"srr/internal/agent"
	"srr/internal/agent/process"
	"srr/internal/base/cgroup"
	"srr/internal/base/safepath"
	"srr/internal/service"
)

const (
	validateTime = 5 * time.Second
	maxMakefile  = 1 << 20
	maxDatabase  = 8 << 20
	// goal is our own target without a recipe: make parses everything, builds nothing, and fails only on a read error.
	goal = "srr-validate"
)

// Validate returns an error unless every primitive is a target of the Makefile, and only root can change it and its
// includes. An empty target counts. Make reads the file as user nobody: parsing a Makefile can run commands in it, and
// check-config must be harmless.
func Validate(ctx context.Context, path string) error {
	if err := safepath.File(path); err != nil {
		return err
	}
	db, err := database(ctx, path)
	if err != nil {
		return fmt.Errorf("read targets of %s: %w", path, err)
	}
	for _, include := range includes(db) {
		if ownCopy.MatchString(include) {
			continue // standard input
		}
		if !filepath.IsAbs(include) {
			include = filepath.Join(filepath.Dir(path), include)
		}
		if err := safepath.File(include); err != nil {
			return fmt.Errorf("%s: include: %w", path, err)
		}
	}
	return checkTargets(path, targets(db))
}

// checkTargets compares the targets found with the required ones.
func checkTargets(path string, found map[string]target) error {
	var missing, files []string
	for p := range service.NumOfAgent {
		name := p.String()
		t, ok := found[name]
		switch _, err := os.Lstat(filepath.Join(filepath.Dir(path), name)); {
		case !ok && !matchAnything(found):
			missing = append(missing, name)
		case err == nil && !t.phony:
			files = append(files, name)
		}
	}
	if len(missing) > 0 {
		return fmt.Errorf("%s has no target %s; if there is nothing to do for it, add the line %q",
			path, strings.Join(missing, ", "), strings.Join(missing, " ")+":")
	}
	if len(files) > 0 {
		return fmt.Errorf("%s: make would never run %s, because files with that name exist in the same directory; add the line %q",
			path, strings.Join(files, ", "), ".PHONY: "+strings.Join(files, " "))
	}
	return nil
}

func matchAnything(found map[string]target) bool {
	_, one := found["%"]
	return one
}

// target is an entry of make's database.
type target struct{ phony bool }

var targetLine = regexp.MustCompile(`^([^\s#:=][^:=]*)::?(\s.*)?$`)

// targets reads the list of targets from make's database (make -p). A name
// below the comment "Not a target" is only a prerequisite or a suffix.
func targets(db []byte) map[string]target {
	found := make(map[string]target)
	var last string
	var isFile bool
	for line := range strings.SplitSeq(string(db), "\n") {
		switch {
		case line == "# Not a target:":
			isFile = true
		case strings.HasPrefix(line, "#  Phony target") && last != "":
			found[last] = target{phony: true}
		case line == "":
			last, isFile = "", false
		default:
			if m := targetLine.FindStringSubmatch(line); m != nil && !isFile && last == "" {
				last = strings.TrimSpace(m[1])
				found[last] = target{}
			}
		}
	}
	return found
}

// includes reads the names of all Makefiles from the database.
func includes(db []byte) []string {
	for line := range strings.SplitSeq(string(db), "\n") {
		if list, ok := strings.CutPrefix(line, "MAKEFILE_LIST := "); ok {
			return strings.Fields(list)
		}
	}
	return nil
}

// database runs `make -pnq` as user nobody, with an empty environment, in its own session. The Makefile is passed on
// standard input, so only its includes must be readable by that user.
func database(ctx context.Context, path string) ([]byte, error) {
	text, err := readLimited(path)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, validateTime)
	defer cancel()
	cmd := process.QueryAsNobody(ctx, makeProgram, "-r", "-pnq", "--eval", goal+":", "-f", "-", "--", goal)
	cmd.Dir = enterable(filepath.Dir(path))
	cmd.Env = []string{"PATH=/usr/bin:/bin", "LC_ALL=C"}
	cmd.Stdin = bytes.NewReader(text)
	out, errs := &limited{max: maxDatabase}, &limited{max: 4096}
	cmd.Stdout, cmd.Stderr = out, errs
	if err = cgroup.Start(cmd); err == nil { // $(shell …) runs here, too
		err = cmd.Wait()
	}
	var exit *exec.ExitError
	switch {
	case ctx.Err() != nil:
		return nil, &agent.Unvalidated{Why: "no answer from make in time"}
	case errors.As(err, &exit) && exit.ExitCode() == 1: // -q: the target is not up to date
	case errors.As(err, &exit) && exit.Exited():
		if file := unreadable(errs.String(), filepath.Dir(path)); file != "" {
			return nil, fmt.Errorf("make reads it as user nobody, who cannot read %s (chmod o+r %s, and o+x the directories on the way)", file, file)
		}
		return nil, fmt.Errorf("%w: %s", err, cause(errs.String(), path))
	case errors.Is(err, fs.ErrNotExist):
		return nil, &agent.Absent{Why: "there is no " + makeProgram}
	case err != nil: // killed, or not started: no memory, too many processes
		return nil, &agent.Unvalidated{Why: err.Error()}
	}
	return []byte(out.String()), nil
}

var ownCopy = regexp.MustCompile(`/tmp/Gm\w+`)

// cause finds the line that says why make failed, and substitutes the real file name.
func cause(stderr, path string) string {
	lines := strings.Split(strings.TrimSpace(stderr), "\n")
	why := lines[0]
	for _, line := range lines {
		if strings.Contains(line, "***") {
			why = line
		}
	}
	return ownCopy.ReplaceAllLiteralString(why, path)
}

var noRule = regexp.MustCompile(`No rule to make target '([^']+)'`)

// unreadable returns the file that make considered missing although it exists.
func unreadable(stderr, dir string) string {
	m := noRule.FindStringSubmatch(stderr)
	if m == nil || os.Geteuid() != 0 { // then make runs as the current user
		return ""
	}
	file := m[1]
	if !filepath.IsAbs(file) {
		file = filepath.Join(dir, file)
	}
	if _, err := os.Stat(file); err != nil {
		return ""
	}
	return file
}

func readLimited(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	b, err := io.ReadAll(io.LimitReader(f, maxMakefile+1))
	if err == nil && len(b) > maxMakefile {
		err = fmt.Errorf("longer than %d bytes", maxMakefile)
	}
	return b, err
}

// enterable returns dir if user nobody may enter it. Otherwise it returns /, where relative includes are not found,
// which make then reports.
func enterable(dir string) string {
	for d := dir; ; d = filepath.Dir(d) {
		info, err := os.Stat(d)
		if err != nil || info.Mode().Perm()&0o001 == 0 && os.Geteuid() == 0 {
			return "/"
		}
		if d == "/" {
			return dir
		}
	}
}

// limited keeps the first max bytes. It does not embed bytes.Buffer, whose ReadFrom would let io.Copy bypass Write.
type limited struct {
	strings.Builder
	max int
}

func (l *limited) Write(p []byte) (int, error) {
	_, _ = l.Builder.Write(p[:min(len(p), l.max-l.Len())])
	return len(p), nil
}
