// Package document inspects and edits the documents of a shared configuration as text, keeping their comments.
package document

import "errors"

// Info describes the document of a service or group.
type Info struct {
	Name, ID, Group string
	Nodes           []string // nil: all
	PerNode         []string
	Strict, Mirror  bool
}

func Inspect(text string) (Info, error)                       { return Info{}, errors.ErrUnsupported }
func RenameService(text, old, next string) (string, error)    { return "", errors.ErrUnsupported }
func RenameGroup(text, old, next string) (string, error)      { return "", errors.ErrUnsupported }
func CopyNode(text, old, next string) (string, error)         { return "", errors.ErrUnsupported }
func AddReplica(text, node, device string) (string, error)    { return "", errors.ErrUnsupported }
func RemoveNode(text, node string) (string, error)            { return "", errors.ErrUnsupported }
func Export(docs map[string]string) (files map[string]string) { return nil }
