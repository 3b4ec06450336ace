package config

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"slices"

	"srr/internal/base/atomicfile"
)

// SharedDir is the directory in paths.pki that holds the state of a shared cluster.
const SharedDir = "cluster"

const (
	sharedFile    = "applied.json"
	sharedFormat  = 1
	maxSharedSize = 64 << 20
)

// SharedPath returns the file that holds the shared configuration of this node.
func SharedPath(pki string) string { return filepath.Join(pki, SharedDir, sharedFile) }

// Shared is the shared configuration that a node has applied. It is not modified once a Config refers to it.
type Shared struct {
	Revision string `json:"revision"`
	// Documents are YAML texts by name: service/NAME, group/NAME and settings.
	Documents map[string]string `json:"documents,omitempty"`
	Members   []Member          `json:"members"`
	Voters    []string          `json:"voters,omitempty"` // names of members
}

// Member is a server or witness of a shared cluster.
type Member struct {
	Name    string         `json:"name"`
	Witness bool           `json:"witness,omitempty"`
	Peer    netip.AddrPort `json:"peer,omitzero"` // zero for a witness
	Vote    netip.AddrPort `json:"vote,omitzero"` // the mirror port is the next one
}

// Member finds a member by its name. S may be nil.
func (s *Shared) Member(name string) (Member, bool) {
	if s != nil {
		if i := slices.IndexFunc(s.Members, func(m Member) bool { return m.Name == name }); i >= 0 {
			return s.Members[i], true
		}
	}
	return Member{}, false
}

// storedShared is the content of applied.json.
type storedShared struct {
	Format int `json:"format"`
	Shared
}

// ReadShared reads the shared configuration; nil if there is none. The error is of type Problems.
func ReadShared(pki string) (*Shared, error) {
	s, problem := readShared(SharedPath(pki))
	if problem != nil {
		return nil, Problems{*problem}
	}
	return s, nil
}

func readShared(path string) (*Shared, *Problem) {
	if _, err := os.Lstat(path); errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	text, problem := readLimited(path, maxSharedSize)
	if problem != nil {
		return nil, problem
	}
	var stored storedShared
	err := json.Unmarshal(text, &stored)
	switch {
	case stored.Format > sharedFormat:
		return nil, &Problem{
			Position: Position{File: path}, Hint: "upgrade srrd",
			Message: fmt.Sprintf("has format %d, and this version reads only format %d", stored.Format, sharedFormat),
		}
	case err == nil && stored.Format != sharedFormat:
		err = errors.New("it has no format number")
	}
	if err != nil {
		return nil, &Problem{
			Position: Position{File: path}, Message: "is damaged: " + err.Error(),
			Hint: "replace it with the same file of another server, and start srrd",
		}
	}
	return &stored.Shared, nil
}

// WriteShared replaces the shared configuration atomically. Only its owner can read it: it may hold passwords.
func WriteShared(pki string, s *Shared) error {
	text, err := json.MarshalIndent(storedShared{sharedFormat, *s}, "", "\t")
	if err != nil {
		return err
	}
	if len(text) >= maxSharedSize {
		return fmt.Errorf("write %s: the shared configuration is larger than %d MiB", SharedPath(pki), maxSharedSize>>20)
	}
	dir := filepath.Join(pki, SharedDir)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	if err := atomicfile.WriteFile(root, sharedFile, append(text, '\n'), 0o600); err != nil {
		return fmt.Errorf("write %s: %w", SharedPath(pki), err)
	}
	return nil
}

// VoteAddress returns where a node votes, or would vote if it became a voter.
func (c *Config) VoteAddress(node string) (netip.AddrPort, bool) {
	if v, votes := c.Quorum.Voter(node); votes {
		return v.Address, true
	}
	m, _ := c.Shared.Member(node)
	return m.Vote, m.Vote.IsValid()
}

// MirrorAddress returns where a node serves its replicas.
func (c *Config) MirrorAddress(node string) (netip.AddrPort, bool) {
	a, known := c.VoteAddress(node)
	if !known {
		return netip.AddrPort{}, false
	}
	return Voter{Address: a}.MirrorAddress(), true
}

// Votes reports whether this node runs a voter. In a shared cluster with voters every member does.
func (c *Config) Votes() bool {
	_, known := c.VoteAddress(c.Name)
	return known && len(c.Quorum.Voters) > 0
}

// ServiceID returns the ID of a service; its name if it is not configured.
func (c *Config) ServiceID(name string) string {
	if s := c.Service(name); s != nil && s.ID != "" {
		return s.ID
	}
	return name
}
