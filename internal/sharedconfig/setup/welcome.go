package setup

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"

	"github.com/goccy/go-yaml"

	"srr/internal/base/atomicfile"
	"srr/internal/identity"
	"srr/internal/pki/ca"
	"srr/internal/pki/enrol"
	"srr/internal/sharedconfig"
	"srr/internal/sharedconfig/authority"
)

// Welcome is what a server sends to a member that it has admitted.
type Welcome struct {
	File   string              `json:"file"` // a srr.yaml
	Pins   identity.Pins       `json:"pins"`
	CAs    authority.CAs       `json:"cas"`
	Anchor sharedconfig.Anchor `json:"anchor"`
	// Address is where the other members expect this one.
	Address netip.Addr `json:"address,omitzero"`
}

// Install writes the keys, certificates and pins of a new member, and returns the rest of the server's response.
func Install(pki string, e *enrol.Enrolled) (*Welcome, error) {
	var w Welcome
	if err := json.Unmarshal(e.Welcome, &w); err != nil {
		return nil, fmt.Errorf("read the description of the cluster: %w", err)
	}
	if err := os.MkdirAll(pki, 0o755); err != nil {
		return nil, err
	}
	if err := sharedconfig.WriteAnchor(pki, w.Anchor); err != nil {
		return nil, err
	}
	if err := ca.WriteNode(pki, e.CA, e.List, e.Certificates, &e.Keys); err != nil {
		return nil, err
	}
	return &w, authority.Install(pki, w.CAs, w.Pins)
}

// MainFile is the srr.yaml of a member.
type MainFile struct {
	Path, PKI     string
	Cluster, Node string
	Text          string // without paths
}

// membership is the part of a main file that says whose it is.
type membership struct {
	Cluster string
	Shared  bool
	Node    struct{ Name string } // by default that of the peer with a local address
}

// MemberName returns the member of a shared cluster that a main file names; "": none, or the file cannot be read.
func MemberName(path string) string {
	var has membership
	text, err := os.ReadFile(path)
	if err != nil || yaml.Unmarshal(text, &has) != nil || !has.Shared {
		return ""
	}
	return has.Node.Name
}

// Check reports whether the file exists, and why an existing one does not suit the member.
func (f *MainFile) Check() (exists bool, err error) {
	text, err := os.ReadFile(f.Path)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	} else if err != nil {
		return true, err
	}
	var has membership
	if err := yaml.Unmarshal(text, &has); err != nil {
		return true, fmt.Errorf("%s has errors: see srrd check-config", f.Path)
	}
	if !has.Shared || has.Cluster != f.Cluster || cmp.Or(has.Node.Name, f.Node) != f.Node {
		return true, fmt.Errorf("%s must have cluster: %s, shared: true and node: {name: %s}", f.Path, f.Cluster, f.Node)
	}
	return true, nil
}

// Content returns the text with the directory of certificates, unless that is the default.
func (f *MainFile) Content() string {
	if dir, err := filepath.Abs(f.PKI); err == nil && dir != identity.DefaultDir {
		return fmt.Sprintf("%spaths:\n  pki: %q\n", f.Text, dir)
	}
	return f.Text
}

// Write creates the file, or keeps and checks an existing one.
func (f *MainFile) Write() (kept bool, err error) {
	if kept, err = f.Check(); kept {
		return kept, err
	}
	if err := os.MkdirAll(filepath.Dir(f.Path), 0o755); err != nil {
		return false, err
	}
	root, err := os.OpenRoot(filepath.Dir(f.Path))
	if err != nil {
		return false, err
	}
	defer root.Close()
	return false, atomicfile.WriteFile(root, filepath.Base(f.Path), []byte(f.Content()), 0o644)
}
