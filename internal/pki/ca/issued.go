package ca

import (
	"bytes"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"srr/internal/base/atomicfile"
	"srr/internal/base/routerid"
	"srr/internal/identity"
)

// Entry is one certificate that the CA issued.
type Entry struct {
	Serial   string        `json:"serial"` // hexadecimal
	Kind     identity.Kind `json:"kind"`
	Name     string        `json:"name"`
	RouterID routerid.ID   `json:"router_id,omitzero"`
	Role     string        `json:"role,omitempty"`
	Issued   time.Time     `json:"issued"`
	NotAfter time.Time     `json:"not_after"`
	Revoked  time.Time     `json:"revoked,omitzero"`
	DER      []byte        `json:"der"`
}

// Holder is KIND/NAME, as operators write it. The certificates of a node
// and of its console are all the node's, and a witness is a node, too.
func (e Entry) Holder() string {
	kind := e.Kind
	if kind == identity.KindRecords || kind == identity.KindWitness || kind == identity.KindConsole {
		kind = identity.KindNode
	}
	return string(kind) + "/" + e.Name
}

func entryOf(c *x509.Certificate, h identity.Holder, now time.Time) Entry {
	e := Entry{
		Serial: c.SerialNumber.Text(16), Kind: h.Kind, Name: h.Name, RouterID: h.RouterID,
		Issued: now.UTC().Truncate(time.Second), NotAfter: c.NotAfter, DER: c.Raw,
	}
	if h.Kind == identity.KindUser {
		e.Role = h.Role.String()
	}
	return e
}

// Issued returns every certificate, the oldest first.
func (c *CA) Issued() []Entry { return append([]Entry(nil), c.issued...) }

// register appends entries to the register. It must succeed before the certificates are handed out.
func (c *CA) register(entries ...Entry) error {
	if len(entries) == 0 {
		return nil
	}
	var lines []byte
	for _, e := range entries {
		line, err := json.Marshal(e)
		if err != nil {
			return err
		}
		lines = append(append(lines, line...), '\n')
	}
	f, err := c.dir.OpenFile(fileIssued, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return fmt.Errorf("record a certificate: %w", err)
	}
	_, err = f.Write(lines)
	if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
		return fmt.Errorf("record a certificate: %w", err)
	}
	for _, e := range entries {
		c.add(e)
	}
	return atomicfile.Sync(c.dir)
}

// add applies a line of the register: a new certificate, or the revocation of an earlier one.
func (c *CA) add(e Entry) {
	if i, known := c.bySerial[e.Serial]; known {
		c.issued[i] = e
		return
	}
	c.bySerial[e.Serial] = len(c.issued)
	c.issued = append(c.issued, e)
}

// readIssued reads the register. It truncates a last line torn by a crash, which would corrupt the next append; that
// certificate was never handed out.
func (c *CA) readIssued() error {
	f, err := c.dir.OpenFile(fileIssued, os.O_RDWR, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	defer f.Close()
	text, err := io.ReadAll(f)
	if err != nil {
		return err
	}
	// An intact file is not touched: even a truncation to its present size would change the Stamp.
	if whole := bytes.LastIndexByte(text, '\n') + 1; whole < len(text) {
		if err := f.Truncate(int64(whole)); err != nil {
			return err
		}
		text = text[:whole]
	}
	number := 0
	for line := range bytes.Lines(text) {
		number++
		var e Entry
		if err := json.Unmarshal(line, &e); err != nil {
			return fmt.Errorf("%s, line %d: %w", fileIssued, number, err)
		}
		c.add(e)
	}
	return nil
}

// ErrUnknown means that the register has no certificate of a name.
var ErrUnknown = errors.New("no such certificate; srrctl ca list shows all. Give node/NAME, user/NAME or a serial number of 16 hexadecimal digits, which need not be listed")

// serialForm is that of every serial number that sign makes. A mistyped name must not pass for one.
var serialForm = regexp.MustCompile(`^[4-7][0-9a-f]{15}$`)

// Revoke revokes one certificate by its serial number, which the register need not have, or all of node/NAME
// or user/NAME. It invalidates the tokens of those nodes, and returns the entries that were not revoked before.
func (c *CA) Revoke(what string, now time.Time) ([]Entry, error) {
	serial := serialOf(what)
	matches := slices.DeleteFunc(c.Issued(), func(e Entry) bool { return e.Serial != serial && e.Holder() != what && !c.consoleOf(serial, e) })
	if len(matches) == 0 && serialForm.MatchString(serial) {
		matches = []Entry{c.unregistered(serial)}
	}
	tokens, err := c.removeTokens(func(t Token) bool {
		holder := "node/" + t.Node.Name
		return holder == what || slices.ContainsFunc(matches, func(e Entry) bool { return e.Holder() == holder })
	})
	if err != nil {
		return nil, fmt.Errorf("revoke %.80q: %w", what, err)
	}
	if len(matches)+tokens == 0 {
		return nil, fmt.Errorf("revoke %.80q: %w", what, ErrUnknown)
	}
	matches = slices.DeleteFunc(matches, func(e Entry) bool { return !e.Revoked.IsZero() })
	for i := range matches {
		matches[i].Revoked = now.UTC().Truncate(time.Second)
	}
	return matches, c.register(matches...)
}

// unregistered is the entry of a certificate of which only the serial number is known.
func (c *CA) unregistered(serial string) Entry {
	return Entry{Serial: serial, Kind: "unknown", NotAfter: c.Certificate.NotAfter}
}

func serialOf(typed string) string { return strings.ToLower(strings.ReplaceAll(typed, ":", "")) }

// OfMember reports whether a serial number is that of a certificate with which a member authenticates itself.
func (c *CA) OfMember(serial string) bool {
	e, known := c.entry(serialOf(serial))
	return known && (e.Kind == identity.KindNode || e.Kind == identity.KindWitness || e.Kind == identity.KindRecords)
}
