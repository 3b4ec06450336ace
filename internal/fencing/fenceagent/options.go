package fenceagent

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"srr/internal/base/safepath"
)

const maxOptionsSize = 16 << 10

type option struct {
	name, value string
	line        int
}

var (
	optionName = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9_-]*$`)
	secretName = regexp.MustCompile(`pass|pwd|secret|token|key|community|credential|_kg$`)
)

// key is the name in one spelling: agents accept both hyphens and underscores.
func (o option) key() string { return underscored(strings.ToLower(o.name)) }

func underscored(name string) string { return strings.ReplaceAll(name, "-", "_") }

// delay returns how long the option makes the agent wait before it switches off.
func (o option) delay() time.Duration {
	seconds, err := strconv.ParseUint(o.unquoted(), 10, 32)
	if o.name != "delay" || err != nil {
		return 0
	}
	return time.Duration(seconds) * time.Second
}

func (o option) secret() bool { return secretName.MatchString(o.key()) }

// unquoted is the value as agents use it.
func (o option) unquoted() string {
	if v := o.value; len(v) >= 2 && v[0] == '"' && v[len(v)-1] == '"' {
		return v[1 : len(v)-1]
	}
	return o.value
}

// forbidden are the options that would change an action or its proof, with the reason.
var forbidden = map[string]string{
	"action":         "srrd sets the action",
	"option":         "it is an old name of action, which srrd sets",
	"method":         "fencing powers off and never reboots",
	"missing_as_off": "a plug that the device does not know is no proof that the node is off",
}

// readOptions returns the options sorted by name. Its errors never quote the file, whose lines may be passwords.
func (d Device) readOptions() ([]option, error) {
	text, err := readPrivate(d.OptionsFile)
	if err != nil {
		return nil, err
	}
	var options []option
	for i, line := range strings.Split(text, "\n") {
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' && !strings.ContainsRune(line, '\r') {
			continue
		}
		name, value, found := strings.Cut(line, "=")
		o, fault := option{name, value, i + 1}, ""
		switch {
		case !found || !optionName.MatchString(name):
			fault = "the line is not an option (write NAME=VALUE, without spaces around the =)"
		case !utf8.ValidString(value) || strings.ContainsFunc(value, unicode.IsControl):
			fault = "the value has a control character or is not UTF-8 (retype the line)"
		case forbidden[o.key()] != "":
			fault = fmt.Sprintf("%s is not allowed: %s (remove the line)", o.key(), forbidden[o.key()])
		case usesIPMITool(d.Program()) && exposesPassword[o.key()]:
			fault = o.key() + " would put the password on the command line of ipmitool (remove the line, and use password=)"
		case slices.ContainsFunc(options, func(p option) bool { return p.key() == o.key() }):
			fault = "the option is set twice (remove one of the lines)"
		}
		if fault != "" {
			return nil, fmt.Errorf("%s, line %d: %s", d.OptionsFile, i+1, fault)
		}
		options = append(options, o)
	}
	if len(options) == 0 {
		return nil, fmt.Errorf("%s has no options (write one NAME=VALUE per line; man %s lists them)", d.OptionsFile, d.Agent)
	}
	slices.SortFunc(options, func(a, b option) int { return strings.Compare(a.key(), b.key()) })
	return options, nil
}

// readPrivate reads a file that only its owner can read, and only root or the daemon's user can change.
func readPrivate(path string) (string, error) {
	if err := safepath.File(path); errors.Is(err, fs.ErrNotExist) {
		return "", fmt.Errorf("the options file %s does not exist (create it on this host, with mode 600)", path)
	} else if err != nil {
		return "", err
	}
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return "", err
	}
	if info.Mode().Perm()&0o077 != 0 {
		return "", fmt.Errorf("the options file %s is readable by other users (chmod 600 %s)", path, path)
	}
	text, err := io.ReadAll(io.LimitReader(f, maxOptionsSize+1))
	if err == nil && len(text) > maxOptionsSize {
		err = fmt.Errorf("the options file %s is larger than %d KiB (check the path)", path, maxOptionsSize>>10)
	}
	return string(text), err
}
