package filescan

import (
	"fmt"
	"os"
	"path"
	"slices"
	"strings"
)

var (
	// shares are the types of file systems that are entered only for the key files. A hung access ends with its process.
	shares = []string{"nfs", "nfs4", "cifs", "smb3"}
	// neverEntered are the types on which an access does harm. On autofs it mounts storage, which another node may be
	// using. On the others it can hang beyond SIGKILL; srrd then keeps its lock and its ports, and cannot be restarted.
	neverEntered = []string{"autofs", "fuse", "fuseblk", "virtiofs", "9p", "afs", "ceph", "gfs2", "gpfs", "lustre", "ocfs2"}

	mountEscapes = strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`)
)

// MountTable has the types of the file systems at each mount point other than /.
type MountTable map[string][]string

// ReadMountTable reads proc_pid_mountinfo(5) below a root directory. That accesses none of the file systems.
func ReadMountTable(root string) (MountTable, error) {
	text, err := os.ReadFile(path.Join(root, "/proc/self/mountinfo"))
	if err != nil && !os.IsNotExist(err) {
		return nil, err
	}
	table := MountTable{}
	for line := range strings.Lines(string(text)) {
		mount, fileSystem, _ := strings.Cut(line, " - ")
		kind, _, _ := strings.Cut(fileSystem, " ")
		kind, _, _ = strings.Cut(kind, ".") // as in fuse.sshfs
		if fields := strings.Split(mount, " "); len(fields) > 4 && fields[4] != "/" {
			dir := mountEscapes.Replace(fields[4])
			table[dir] = append(table[dir], kind)
		}
	}
	return table, nil
}

// checkEntry returns why a scan must stop before a real path. Only a path of the key files gets a message.
func (m MountTable) checkEntry(name string, isDeclared bool) error {
	for _, kind := range m[name] {
		isHarmful := slices.Contains(neverEntered, kind)
		isUnwanted := !isDeclared && slices.Contains(shares, kind)
		switch {
		case isHarmful && isDeclared:
			return fmt.Errorf("it is on the %s mount %s, which SRR does not read because it could hang", kind, name)
		case isHarmful, isUnwanted:
			return errLeftOut
		}
	}
	return nil
}
