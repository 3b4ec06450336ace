// Package storagewitness performs the I/O of a storage witness: the requests of package lease, on a shared block device or
// on a file of an NFS or SMB share. Storage can hang in ways that no signal ends, so srrd leaves every system call on it
// to a helper process.
package storagewitness

import (
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"srr/internal/lease"
)

// Cluster is what the checks of a storage witness know of the cluster.
type Cluster struct {
	Name string
	// Addresses and Devices are the cluster's own, so a witness must not depend on them. Each value says what it is, such as
	// "the address of service nfs".
	Addresses map[netip.Addr]string
	Devices   map[string]string
}

// Job is one access to a storage witness.
type Job struct {
	lease.StorageRequest
	Cluster Cluster
	// Check only tests whether the storage is a witness of the cluster, or could become one. It writes nothing.
	Check bool
}

// storage performs jobs in the calling process, one at a time.
type storage struct {
	plainFiles bool  // a file may be on any file system
	share      mount // of the current job; zero: it is on a block device
	// writer stays open between the jobs on a block device, because udev probes a device whenever a writer closes it.
	writer *os.File
}

// target is the storage while one job has it open.
type target struct {
	*os.File
	info fs.FileInfo
	size int64
}

func isBlockDevice(info fs.FileInfo) bool { return info.Mode().Type() == fs.ModeDevice }

func (s *storage) perform(job *Job) lease.StorageResponse {
	resp := lease.StorageResponse{Number: job.Number}
	s.share = mount{}
	if err := s.access(job, &resp); err != nil {
		return faultResponse(job, err)
	}
	if risk := s.share.risk(job.Check); risk != "" {
		resp.Risk = job.Device + " " + risk
	}
	return resp
}

func faultResponse(job *Job, err error) lease.StorageResponse {
	return lease.StorageResponse{Number: job.Number, Fault: job.Device + " " + err.Error()}
}

func (s *storage) access(job *Job, resp *lease.StorageResponse) error {
	outside := func(block int) bool { return block < 0 || block >= lease.StorageBlocks }
	if outside(job.WriteAt) || slices.ContainsFunc(job.Read, outside) || len(job.Write) > blockSize {
		return errors.New("was not accessed: the request exceeds the area of the witness")
	}
	t, err := s.open(job)
	if errors.Is(err, errBlank) {
		t, err = s.openMissingFile(job)
	}
	if t == nil {
		s.closeWriter()
		return err
	}
	defer t.Close()
	id, err := t.readHeader(job.Cluster.Name)
	if err != nil {
		s.closeWriter()
	}
	switch {
	case errors.Is(err, errBlank) && job.Check:
		err = t.checkBlank()
	case errors.Is(err, errBlank) && job.Create:
		id, err = s.initialise(t, job.Cluster.Name)
	}
	if err != nil || job.Check {
		return err
	}
	if job.Write != nil {
		if id != job.StorageID {
			return errors.New("was not written: it has been replaced or initialised again")
		}
		block := alignedBuffer(blockSize)
		copy(block, job.Write)
		if err := s.write(t, offsetOf(job.WriteAt), block); err != nil {
			return err
		}
	}
	resp.StorageID, resp.Blocks, err = t.readBlocksAndHeader(job)
	return err
}

// open resolves the path anew, so that no job uses a stale file handle or a device that was replaced. It returns errBlank
// for a file that does not exist.
func (s *storage) open(job *Job) (*target, error) {
	info, err := os.Stat(job.Device)
	switch {
	case errors.Is(err, fs.ErrNotExist) && strings.HasPrefix(job.Device, "/dev/"):
		return nil, errors.New("does not exist: check the path, and that the disk is attached to this server")
	case errors.Is(err, fs.ErrNotExist):
		return nil, errBlank
	case err != nil:
		return nil, failed("opened", err)
	case info.IsDir():
		return nil, fmt.Errorf("is a directory: name a file in it, such as %s", filepath.Join(job.Device, "witness"))
	case !isBlockDevice(info) && !info.Mode().IsRegular():
		return nil, errors.New("is neither a block device nor a file: check the path")
	}
	f, err := os.OpenFile(job.Device, readFlags, 0)
	if err != nil {
		return nil, failed("opened", err)
	}
	t := &target{File: f}
	if err := s.examine(t, &job.Cluster); err != nil {
		f.Close()
		return nil, err
	}
	return t, nil
}

// examine completes a target, and refuses one that cannot be a witness.
func (s *storage) examine(t *target, c *Cluster) (err error) {
	t.info, err = t.Stat()
	if err != nil {
		return failed("opened", err)
	}
	t.size, err = t.Seek(0, io.SeekEnd)
	if err != nil {
		return failed("opened", err)
	}
	remedy := "use a larger device"
	if isBlockDevice(t.info) {
		err = checkDevice(t, c)
	} else {
		err = s.checkShare(t.File, c)
		remedy = "if nothing needs the file, remove it, and SRR creates its own"
	}
	if err == nil && t.size < areaSize {
		return fmt.Errorf("has %d bytes, and a witness needs 1 MiB: %s", t.size, remedy)
	}
	return err
}

func (t *target) readHeader(cluster string) (lease.StorageID, error) {
	b, err := readAt(t.File, 0, blockSize)
	if err != nil {
		return lease.StorageID{}, err
	}
	return decodeHeader(b, cluster)
}

// readBlocksAndHeader reads the header last, in one request with the blocks that adjoin it.
func (t *target) readBlocksAndHeader(job *Job) (id lease.StorageID, blocks [][]byte, err error) {
	adjoining := 0
	for adjoining < len(job.Read) && job.Read[adjoining] == adjoining {
		adjoining++
	}
	others, err := t.readBlocks(job.Read[adjoining:])
	if err != nil {
		return id, nil, err
	}
	b, err := readAt(t.File, 0, (1+adjoining)*blockSize)
	if err != nil {
		return id, nil, err
	}
	id, err = decodeHeader(b[:blockSize], job.Cluster.Name)
	return id, append(splitBlocks(b[blockSize:]), others...), err
}

func splitBlocks(b []byte) (blocks [][]byte) {
	for block := range slices.Chunk(b, blockSize) {
		blocks = append(blocks, bytes.TrimRight(block, "\x00"))
	}
	return blocks
}

// readBlocks reads each run of consecutive blocks with one system call.
func (t *target) readBlocks(numbers []int) (blocks [][]byte, err error) {
	for len(numbers) > 0 {
		run := 1
		for run < len(numbers) && numbers[run] == numbers[0]+run {
			run++
		}
		b, err := readAt(t.File, offsetOf(numbers[0]), run*blockSize)
		if err != nil {
			return nil, err
		}
		blocks = append(blocks, splitBlocks(b)...)
		numbers = numbers[run:]
	}
	return blocks, nil
}

func (s *storage) initialise(t *target, cluster string) (lease.StorageID, error) {
	id := newID()
	if err := t.checkBlank(); err != nil {
		return id, err
	}
	return id, s.write(t, 0, encodeHeader(id, cluster))
}

func newID() (id lease.StorageID) {
	rand.Read(id[:])
	return id
}

// write stores a block durably in the very storage whose header the job has read.
func (s *storage) write(t *target, offset int64, block []byte) error {
	if !t.isSame(s.writer) {
		s.closeWriter()
		f, err := os.OpenFile(t.ownPath(), writeFlags, 0)
		if err != nil {
			return failed("written", err)
		}
		s.writer = f
	}
	if !isBlockDevice(t.info) {
		defer s.closeWriter()
	}
	return writeAt(s.writer, offset, block)
}

// ownPath leads to the open target, whatever has happened to its name.
func (t *target) ownPath() string { return descriptorPath(t.File) }

func descriptorPath(f *os.File) string { return fmt.Sprintf("/proc/self/fd/%d", f.Fd()) }

func (t *target) isSame(f *os.File) bool {
	if f == nil {
		return false
	}
	info, err := f.Stat()
	return err == nil && os.SameFile(info, t.info)
}

func (s *storage) closeWriter() {
	if s.writer != nil {
		s.writer.Close()
		s.writer = nil
	}
}
