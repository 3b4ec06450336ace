package pacemaker

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"io/fs"
	"os"
	"regexp"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"srr/internal/migrate"
)

// Source is an input file. Its content shows whether it is a CIB, a corosync.conf or DRBD's configuration.
type Source struct {
	Path string
	Data []byte
}

// ReadSource reads a file, but no more of it than Import needs to refuse it as too large.
func ReadSource(path string) (Source, error) { return readSource(path, maxSize+1) }

func readSource(path string, limit int64) (Source, error) {
	info, err := os.Stat(path)
	if failure, ok := errors.AsType[*fs.PathError](err); ok {
		return Source{}, migrate.Place{File: path}.Errorf("%v", failure.Err)
	} else if err != nil {
		return Source{}, err
	}
	if !info.Mode().IsRegular() {
		return Source{}, migrate.Place{File: path}.Errorf("not a regular file; save the export in one")
	}
	f, err := os.Open(path)
	if err != nil {
		return Source{}, err
	}
	defer f.Close()
	data, err := io.ReadAll(io.LimitReader(f, limit))
	return Source{path, data}, err
}

var (
	corosyncText = regexp.MustCompile(`(?m)^\s*(totem|nodelist)\s*\{`)
	drbdText     = regexp.MustCompile(`(?m)^\s*resource\s+\S+\s*\{`)
	shellText    = regexp.MustCompile(`(?m)^(primitive \S+ |pcs |Cluster Name:)`)
)

// Recognizes reports whether a file seems to belong to a Pacemaker cluster.
func Recognizes(path string) bool {
	s, err := readSource(path, 64<<10)
	text := decode(s.Data)
	return err == nil && (isXML(text) || corosyncText.MatchString(text) || drbdText.MatchString(text) || shellText.MatchString(text))
}

func isXML(text string) bool { return strings.HasPrefix(strings.TrimSpace(text), "<") }

var latin1Declaration = regexp.MustCompile(`(?i)^<\?xml[^>]*encoding=.(iso-8859-1|latin1)["']`)

// decode converts a file to UTF-8, without a byte order mark.
func decode(data []byte) string {
	var order binary.ByteOrder
	switch {
	case bytes.HasPrefix(data, []byte{0xff, 0xfe}):
		order = binary.LittleEndian
	case bytes.HasPrefix(data, []byte{0xfe, 0xff}):
		order = binary.BigEndian
	case latin1Declaration.Match(data):
		var text []byte
		for _, b := range data {
			text = utf8.AppendRune(text, rune(b))
		}
		return string(text)
	default:
		return strings.TrimPrefix(string(data), "\ufeff")
	}
	var units []uint16
	for rest := data[2:]; len(rest) >= 2; rest = rest[2:] {
		units = append(units, order.Uint16(rest))
	}
	return string(utf16.Decode(units))
}

// inputs are the parsed files. Only configuration is always there.
type inputs struct {
	configuration *element
	corosync      *element
	drbd          *element
}

const exportCIB = "export it with cibadmin --query > cib.xml"

func parseSources(sources []Source) (in inputs, err error) {
	for _, s := range sources {
		root, err := parseSource(s)
		if err != nil {
			return in, err
		}
		into := &in.configuration
		switch root.name {
		case "cib":
			if len(root.all("configuration")) != 1 {
				return in, root.Errorf("a CIB needs one configuration section; %s", exportCIB)
			}
			root = root.child("configuration")
		case "configuration":
		case "config":
			into = &in.drbd
		case corosyncRoot:
			into = &in.corosync
		default:
			return in, root.Errorf("<%s> is neither a whole CIB nor the output of drbdadm dump-xml; %s", clip(root.name), exportCIB)
		}
		if *into != nil {
			return in, root.Errorf("%s is a file of the same kind; give only one", (*into).File)
		}
		*into = root
	}
	if in.configuration == nil {
		return in, errors.New("none of the files is a CIB; " + exportCIB)
	}
	return in, nil
}

func parseSource(s Source) (*element, error) {
	at := migrate.Place{File: s.Path}
	if len(s.Data) > maxSize {
		return nil, at.Errorf("larger than %d MiB; export only the configuration: cibadmin --query --scope configuration", maxSize>>20)
	}
	switch text := decode(s.Data); {
	case isXML(text):
		return parseXML(s.Path, text)
	case corosyncText.MatchString(text):
		return parseCorosync(s.Path, text)
	case drbdText.MatchString(text):
		return nil, at.Errorf("DRBD's configuration is read as XML; export it with drbdadm dump-xml > drbd.xml")
	}
	return nil, at.Errorf("neither XML nor a corosync.conf; for the CIB, %s", exportCIB)
}
