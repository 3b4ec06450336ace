package fill

import (
	"encoding/binary"
	"errors"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"golang.org/x/sys/unix"
)

// aclOf returns an ACL with all permissions for a named user, a named group, and the mandatory entries.
func aclOf(user, group uint32) []byte {
	const version, rwx = 2, 7
	acl := binary.LittleEndian.AppendUint32(nil, version)
	for position, id := range []uint32{0, user, 0, group, 0, 0} {
		acl = binary.LittleEndian.AppendUint16(acl, 1<<position)
		acl = binary.LittleEndian.AppendUint16(acl, rwx)
		acl = binary.LittleEndian.AppendUint32(acl, id)
	}
	return acl
}

func TestAccountsInACLsAreCompared(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	users := map[uint32]bool{uint32(os.Geteuid()): true}
	groups := map[uint32]bool{uint32(os.Getegid()): true}
	dirs := []string{t.TempDir()}
	for i := range 20 {
		dir := filepath.Join(dirs[random.IntN(len(dirs))], strconv.Itoa(i))
		must(t, os.Mkdir(dir, 0o700))
		dirs = append(dirs, dir)
		user := random.Uint32N(60000)
		group := random.Uint32N(60000)
		err := unix.Setxattr(dir, aclAttributes[random.IntN(2)], aclOf(user, group), 0)
		if errors.Is(err, unix.ENOTSUP) {
			t.Skip("the temporary directory has no ACLs")
		}
		must(t, err)
		users[user] = true
		groups[group] = true
	}
	source, err := Survey(t.Context(), dirs[0])
	must(t, err)
	if !maps.Equal(source.users, users) {
		t.Errorf("the users are %v, want %v", source.users, users)
	}
	if !maps.Equal(source.groups, groups) {
		t.Errorf("the groups are %v, want %v", source.groups, groups)
	}
}
