package fill

import (
	"errors"
	"fmt"

	"golang.org/x/sys/unix"
)

// lostAndFound is made by mkfs.ext4. e2fsck reports an error without it.
const lostAndFound = "lost+found"

const selinuxAttribute = "security.selinux"

// adoptLostAndFound gives it the owner and the SELinux label of the source. Programs such as pg_basebackup fail if they
// cannot read it.
func (j *Job) adoptLostAndFound(root int) error {
	var source unix.Stat_t
	if err := unix.Stat(j.Source.Dir, &source); err != nil {
		return fmt.Errorf("stat %s: %w", j.Source.Dir, err)
	}
	dir, err := unix.Openat(root, lostAndFound, unix.O_RDONLY|unix.O_DIRECTORY|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0)
	if errors.Is(err, unix.ENOENT) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("open %s in the new file system: %w", lostAndFound, err)
	}
	defer unix.Close(dir)
	if err := unix.Fchown(dir, int(source.Uid), int(source.Gid)); err != nil {
		return fmt.Errorf("change the owner of %s in the new file system: %w", lostAndFound, err)
	}
	copyAttribute(j.Source.Dir, dir, selinuxAttribute)
	return nil
}

// copyAttribute copies an extended attribute if the source has it. Like cp -a, it ignores a refusal.
func copyAttribute(source string, target int, name string) {
	value := make([]byte, 4096)
	if size, err := unix.Getxattr(source, name, value); err == nil {
		_ = unix.Fsetxattr(target, name, value[:size], 0)
	}
}
