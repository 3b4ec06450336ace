package config

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"slices"

	"srr/internal/base/atomicfile"
	"srr/internal/base/routerid"
	"srr/internal/config/sketch"
)

// SharedDir is the directory in paths.pki that holds the state of a shared cluster.
const SharedDir = "cluster"

// The entries of paths.state that name the members.
const (
	// RosterFile has the nodes seen before. It is not part of state.jsonl, so that no claim waits for it, and older
	// versions ignore it.
	RosterFile = "nodes.json"
	VotesDir   = "votes"
)

const (
	sharedFile   = "applied.json"
	sharedCopy   = sharedFile + ".copy"
	sharedFormat = 1
)

// MaxSharedSize bounds the encoded shared configuration, in bytes.
const MaxSharedSize = 64 << 20

// SharedPath returns the file that holds the shared configuration of this node.
func SharedPath(pki string) string { return filepath.Join(pki, SharedDir, sharedFile) }

// Shared is the shared configuration that a node has applied. It is not modified once a Config refers to it.
type Shared struct {
	Revision string `json:"revision"`
	// Documents are YAML texts by name: service/NAME, group/NAME and settings.
	Documents map[string]string `json:"documents,omitempty"`
	Members   []Member          `json:"members"`
	Voters    []string          `json:"voters,omitempty"` // names of members
	// Storage votes with the two servers in Voters.
	Storage StorageWitness `json:"storage,omitzero"`
	// Dissolved: the cluster has had voters, and their votes are to be discarded.
	Dissolved bool `json:"dissolved,omitempty"`
}

// Member is a server or witness of a shared cluster.
type Member struct {
	Name    string         `json:"name"`
	Witness bool           `json:"witness,omitempty"`
	Peer    netip.AddrPort `json:"peer,omitzero"`   // zero for a witness
	Vote    netip.AddrPort `json:"vote,omitzero"`   // the mirror port is the next one
	Links   []netip.Addr   `json:"links,omitempty"` // its further addresses
	// Renumbered: the voter set may have a former address of it. Only then is RouterID set.
	Renumbered bool        `json:"renumbered,omitempty"`
	RouterID   routerid.ID `json:"router_id,omitzero"`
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
	s, problem := readApplied(pki)
	if s == nil && problem != nil {
		return nil, Problems{*problem}
	}
	return s, nil
}

// readApplied falls back to the copy if the file is unusable. It then returns a result and a problem.
func readApplied(pki string) (*Shared, *Problem) {
	path, spare := SharedPath(pki), filepath.Join(pki, SharedDir, sharedCopy)
	s, problem := readSharedFile(path)
	if problem == nil {
		return s, nil
	}
	s, _ = readSharedFile(spare)
	if s != nil {
		problem.Hint = fmt.Sprintf("its copy is used instead; restore it with cp -p %s %s", sketch.ShellQuote(spare), sketch.ShellQuote(path))
	}
	return s, problem
}

func readSharedFile(path string) (*Shared, *Problem) {
	if _, err := os.Lstat(path); errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	text, problem := readLimited(path, MaxSharedSize)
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
			Hint: "replace it with the same file of another server; or, once no shared service runs on this host, " +
				"remove it and start srrd, which rebuilds it from the history",
		}
	}
	return &stored.Shared, nil
}

func (s *Shared) encode() ([]byte, error) {
	return json.MarshalIndent(storedShared{sharedFormat, *s}, "", "\t")
}

// Size returns the size that MaxSharedSize bounds.
func (s *Shared) Size() int {
	text, _ := s.encode() // it has only texts and addresses
	return len(text)
}

// WriteShared replaces the shared configuration and its copy, each atomically. Only their owner can read them: they may
// hold passwords.
func WriteShared(pki string, s *Shared) error {
	text, err := s.encode()
	if err != nil {
		return err
	}
	if len(text) >= MaxSharedSize {
		return fmt.Errorf("write %s: the shared configuration is larger than %d MiB", SharedPath(pki), MaxSharedSize>>20)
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
	for _, name := range []string{sharedCopy, sharedFile} {
		if err := atomicfile.WriteFile(root, name, append(text, '\n'), 0o600); err != nil {
			return fmt.Errorf("write %s: %w", filepath.Join(dir, name), err)
		}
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

// Renumbered returns the vote address of a member whose address has been changed.
func (c *Config) Renumbered(node string) (netip.AddrPort, bool) {
	m, _ := c.Shared.Member(node)
	return m.Vote, m.Renumbered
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
	return cmp.Or(c.foreignID(name), name)
}
