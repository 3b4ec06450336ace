// Package crm emulates the parts of Pacemaker that promotable resource agents need: node attributes, which all nodes
// read and write, and the command line tools for them.
//
// Each node floods all attributes that it knows with its record, and the last write wins. An action gets them in a
// file, which the tools modify; the changes are flooded when the action ends.
package crm

import (
	"bytes"
	"cmp"
	"compress/flate"
	"encoding/json"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"time"
)

// Attribute is one value of one node.
type Attribute struct {
	Node  string `json:"n"` // empty: a cluster attribute
	Name  string `json:"k"`
	Value string `json:"v"` // empty: it was deleted
	// Life is the node's incarnation (Attributes.Life) if the attribute expires with it (lifetime "reboot"); 0:
	// "forever".
	Life int64 `json:"l"`
	// Version is the time of the write in milliseconds, and higher than that of the value it replaces.
	Version int64 `json:"t"`
}

// Attributes is the set of attributes that one node knows.
type Attributes struct {
	// Life is the incarnation of the instance: it changes whenever the agent is started on this node. Attributes that
	// other nodes wrote about the previous instance, such as its promotion score, therefore do not apply to the new
	// one.
	Life int64 `json:"l"`
	// Term numbers the latest promotion of this node among those of all nodes; 0: none, or an older srrd.
	Term int64       `json:"p,omitempty"`
	All  []Attribute `json:"a"` // in the order of compare
}

// Names and values come from the network, and end up in shell scripts that run as root.
var (
	validName  = regexp.MustCompile(`^\w[\w.:#-]{0,79}$`)
	validValue = regexp.MustCompile(`^[\w.,:/|+=@ -]{0,128}$`)
)

// maxVersion is the highest version that is accepted, and therefore the highest that is written.
const maxVersion = 1 << 53

func (a *Attribute) check() error {
	switch {
	case !validName.MatchString(a.Name) || a.Node != "" && !validName.MatchString(a.Node):
		return fmt.Errorf("%.40q of %.40q is not an attribute name", a.Name, a.Node)
	case !validValue.MatchString(a.Value):
		return fmt.Errorf("the value of %s is longer than 128 characters, or has others than letters, digits and .,:/|+=@_-", a.Name)
	case a.Version > maxVersion:
		return fmt.Errorf("the version of %s is out of range", a.Name)
	}
	return nil
}

// compare orders attributes by key; the lifetime is part of the key.
func compare(a, b Attribute) int {
	return cmp.Or(strings.Compare(a.Node, b.Node), strings.Compare(a.Name, b.Name), cmp.Compare(a.Life, b.Life))
}

// get returns the value of the attribute that is named like key.
func (as *Attributes) get(key Attribute) string {
	if i, found := slices.BinarySearchFunc(as.All, key, compare); found {
		return as.All[i].Value
	}
	return ""
}

// set writes a value. An unchanged value keeps its version, so that nothing is flooded.
func (as *Attributes) set(a Attribute, now time.Time) error {
	if err := a.check(); err != nil || as.get(a) == a.Value {
		return err
	}
	a.Version = now.UnixMilli()
	if i, found := slices.BinarySearchFunc(as.All, a, compare); found {
		a.Version = min(max(a.Version, as.All[i].Version+1), maxVersion)
	}
	as.merge(a)
	return nil
}

func (as *Attributes) merge(a Attribute) {
	i, found := slices.BinarySearchFunc(as.All, a, compare)
	switch {
	case !found:
		as.All = slices.Insert(as.All, i, a)
	case cmp.Or(cmp.Compare(a.Version, as.All[i].Version), strings.Compare(a.Value, as.All[i].Value)) > 0:
		as.All[i] = a
	}
}

// Encode returns the format that is flooded and stored: deflated JSON.
func (as *Attributes) Encode() string {
	var b bytes.Buffer
	w, _ := flate.NewWriter(&b, flate.BestCompression) // the level is a valid one
	_ = json.NewEncoder(w).Encode(as)                  // strings and numbers into a buffer cannot fail
	_ = w.Close()
	return b.String()
}

// maxDecoded is far more than fits into a record, in bytes.
const maxDecoded = 32 << 10

// Decode reads what Encode wrote; an empty text stands for no attributes.
func Decode(text string) (Attributes, error) {
	var read Attributes
	if text == "" {
		return read, nil
	}
	if err := json.NewDecoder(io.LimitReader(flate.NewReader(strings.NewReader(text)), maxDecoded)).Decode(&read); err != nil {
		return Attributes{}, fmt.Errorf("read attributes: %w", err)
	}
	as := Attributes{Life: read.Life, Term: read.Term}
	for _, a := range read.All {
		if err := a.check(); err != nil {
			return Attributes{}, fmt.Errorf("read attributes: %w", err)
		}
		as.merge(a)
	}
	return as, nil
}
