package setup

import (
	"encoding/json"
	"errors"
	"fmt"

	"srr/internal/sharedconfig"
	"srr/internal/sharedconfig/history"
)

// A backup has the later format only if a storage witness votes, which an older version would leave out of a restore.
const (
	backupFormat  = 1
	storageFormat = 2
)

// Backup is the content of a backup file. It has no private keys and no votes, but definitions may contain passwords.
type Backup struct {
	Format  int                `json:"srr_backup"`
	Node    string             `json:"node"` // the server that has made it
	Head    history.ID         `json:"head"`
	History sharedconfig.Batch `json:"history"`
	Files   map[string]string  `json:"files"` // a srr.yaml for each member, by name
	// Stopped are the services and groups that an operator had stopped, as arguments of srrctl stop.
	Stopped []string `json:"stopped,omitempty"`
}

// Encode returns the text of the file. The trust is that of Head.
func (b Backup) Encode(t *history.Trust) ([]byte, error) {
	b.Format = backupFormat
	if t.HasStorage() {
		b.Format = storageFormat
	}
	text, err := json.Marshal(b)
	return append(text, '\n'), err
}

// Saved is the verified state in a backup.
type Saved struct {
	Backup
	Cluster   string
	Trust     *history.Trust
	Documents map[string]string
}

// ReadBackup parses a backup file, and verifies its history.
func ReadBackup(text []byte) (*Saved, error) {
	s := &Saved{}
	err := json.Unmarshal(text, &s.Backup)
	switch {
	case s.Format > storageFormat:
		return nil, errors.New("a later version of SRR has made this backup: upgrade this host")
	case err != nil || s.Format < backupFormat:
		return nil, errors.New("this is not a complete backup of a shared cluster")
	}
	s.Trust, s.Documents, err = sharedconfig.ReadArchive(s.History, s.Head)
	if err != nil {
		return nil, fmt.Errorf("the backup is damaged: %w", err)
	}
	var root history.Revision
	err = json.Unmarshal(s.History.Revisions[0].Body, &root)
	s.Cluster = root.Cluster
	return s, err
}
