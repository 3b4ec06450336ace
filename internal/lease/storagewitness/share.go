package storagewitness

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// mount is a line of proc_pid_mountinfo(5).
type mount struct {
	kind    string
	options []string // of the mount and of its superblock
}

// checkShare refuses a file or directory that is not on a suitable NFS or SMB mount.
func (s *storage) checkShare(f *os.File, c *Cluster) error {
	if s.plainFiles {
		return nil
	}
	info, err := os.ReadFile(fmt.Sprintf("/proc/self/fdinfo/%d", f.Fd()))
	if err != nil {
		return failed("examined", err)
	}
	table, err := os.ReadFile("/proc/self/mountinfo")
	if err != nil {
		return failed("examined", err)
	}
	_, id, _ := strings.Cut(string(info), "mnt_id:")
	id, _, _ = strings.Cut(id, "\n")
	s.share = findMount(string(table), strings.TrimSpace(id))
	return s.share.check(c)
}

// risk returns why a dead server may block the other one's access: the file server first recalls the SMB lease or the NFS
// delegation that it has granted. From NFS 4.1 on, O_DIRECT declines a delegation. A check also warns of SMB as such.
func (m mount) risk(isCheck bool) string {
	const effect = ", so after the loss of one server the other may be blocked until its services have stopped: "
	isSMB := m.kind == "cifs" || m.kind == "smb3"
	switch {
	case isSMB && !slices.Contains(m.options, "nolease"):
		return "is on an SMB mount that takes leases" + effect + "mount the share with nolease"
	case slices.Contains(m.options, "vers=4.0"):
		return "is on an NFS 4.0 mount, which takes delegations" + effect + "mount the share with vers=4.1 or later, or vers=3"
	case isSMB && isCheck:
		return "is on SMB, with which SRR has not been tested: prefer NFS or a block device, or test the power loss of each server"
	}
	return ""
}

func findMount(table, id string) mount {
	for line := range strings.Lines(table) {
		before, after, _ := strings.Cut(line, " - ")
		head, tail := strings.Fields(before), strings.Fields(after)
		if len(head) > 5 && len(tail) > 2 && head[0] == id {
			return mount{kind: tail[0], options: strings.Split(head[5]+","+tail[2], ",")}
		}
	}
	return mount{kind: "unknown"}
}

// check refuses a mount with a cache. The SMB client honours O_DIRECT only with cache=strict and cache=none, and does not
// ask the server to flush with nostrictsync.
func (m mount) check(c *Cluster) error {
	if !slices.Contains([]string{"nfs", "nfs4", "cifs", "smb3"}, m.kind) {
		return fmt.Errorf("is on a file system of type %s, not on NFS or SMB: mount the share, or name a shared block device", m.kind)
	}
	for _, option := range m.options {
		switch key, value, _ := strings.Cut(option, "="); {
		case key == "ro":
			return errors.New("is on a read-only mount: mount the share read-write")
		case key == "fsc", key == "nostrictsync", key == "cache" && value != "strict" && value != "none":
			return fmt.Errorf("is on a mount with the option %s, which caches data: mount the share without it", option)
		case key == "addr":
			if err := checkServer(value, c); err != nil {
				return err
			}
		}
	}
	return nil
}

// openMissingFile continues a job whose file was not found. It returns neither a target nor an error for a Check, if the
// file can be created. Opening the directory also makes an NFS client notice a file that the other server has created.
func (s *storage) openMissingFile(job *Job) (*target, error) {
	dir, err := os.OpenFile(filepath.Dir(job.Device), os.O_RDONLY|unix.O_DIRECTORY, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, errors.New("is in a directory that does not exist: mount the share, and create the directory on it")
	}
	if err != nil {
		return nil, failed("opened", err)
	}
	defer dir.Close()
	if err := s.checkShare(dir, &job.Cluster); err != nil {
		return nil, err
	}
	switch {
	case job.Check:
		err = unix.Access(descriptorPath(dir), unix.W_OK)
	case job.Create:
		err = createFile(filepath.Join(descriptorPath(dir), filepath.Base(job.Device)), job.Cluster.Name)
	}
	if err != nil {
		return nil, failed("created", err)
	}
	t, err := s.open(job)
	if job.Check && errors.Is(err, errBlank) {
		return nil, nil
	}
	return t, err
}

// createFile writes the whole area under another name, and then publishes it unless the file exists by then. Zeros that
// reach the server late can therefore never overwrite a bid.
func createFile(path, cluster string) error {
	draft := filepath.Join(filepath.Dir(path), ".srr-witness-"+rand.Text())
	f, err := os.OpenFile(draft, writeFlags|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	defer os.Remove(draft)
	area := alignedBuffer(areaSize)
	copy(area, encodeHeader(newID(), cluster))
	_, err = f.Write(area)
	if err := errors.Join(err, f.Close()); err != nil {
		return err
	}
	err = unix.Renameat2(unix.AT_FDCWD, draft, unix.AT_FDCWD, path, unix.RENAME_NOREPLACE)
	if errors.Is(err, unix.EINVAL) { // NFS lacks the flag, and not every SMB server has hard links
		err = unix.Link(draft, path)
	}
	if errors.Is(err, fs.ErrExist) {
		return nil
	}
	return err
}
