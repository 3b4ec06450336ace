package fill

import (
	"encoding/binary"
	"errors"
	"io/fs"

	"golang.org/x/sys/unix"
)

// The kernel presents a POSIX ACL as a version and a list of entries, each with a tag, permissions and an ID.
const (
	aclHeaderSize = 4
	aclEntrySize  = 8
	aclTagUser    = 0x02
	aclTagGroup   = 0x08
)

var aclAttributes = []string{"system.posix_acl_access", "system.posix_acl_default"}

// addACLs adds the accounts in the ACLs of a file. With other IDs, a standby would grant their rights to somebody else.
func (s *Source) addACLs(path string) error {
	for _, attribute := range aclAttributes {
		acl, err := readAttribute(path, attribute)
		if err != nil {
			return &fs.PathError{Op: "read the ACL of", Path: path, Err: err}
		}
		for at := aclHeaderSize; at+aclEntrySize <= len(acl); at += aclEntrySize {
			id := binary.LittleEndian.Uint32(acl[at+4:])
			switch binary.LittleEndian.Uint16(acl[at:]) {
			case aclTagUser:
				s.users[id] = true
			case aclTagGroup:
				s.groups[id] = true
			}
		}
	}
	return nil
}

// readAttribute returns nil if the file has no such extended attribute.
func readAttribute(path, name string) ([]byte, error) {
	size, err := unix.Lgetxattr(path, name, nil)
	if errors.Is(err, unix.ENODATA) || errors.Is(err, unix.ENOTSUP) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	value := make([]byte, size)
	_, err = unix.Lgetxattr(path, name, value)
	return value, err
}
