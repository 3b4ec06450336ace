//go:build lab

package device

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"

	"srr/internal/mirror"
	replica "srr/internal/mirror/disk"
	"srr/lab/labtest"
)

// mapped is a device of device-mapper with one target. A guest has no dmsetup.
type mapped struct {
	t    *testing.T
	name string
	path string
}

// ioctl sends a command to device-mapper, and returns the device number and the text of the response.
func (m *mapped) ioctl(command uintptr, payload []byte) (device uint64, text string) {
	m.t.Helper()
	var message struct {
		unix.DmIoctl
		payload [1024]byte
	}
	message.DmIoctl = unix.DmIoctl{Version: [3]uint32{unix.DM_VERSION_MAJOR}, Data_size: uint32(unsafe.Sizeof(message)), Data_start: unix.SizeofDmIoctl, Target_count: 1}
	copy(message.Name[:], m.name)
	copy(message.payload[:], payload)
	control, err := os.Open("/dev/mapper/control")
	labtest.Must(m.t, err)
	defer control.Close()
	if _, _, errno := unix.Syscall(unix.SYS_IOCTL, control.Fd(), command, uintptr(unsafe.Pointer(&message))); errno != 0 {
		m.t.Fatalf("command %#x to %s: %v", command, m.name, errno)
	}
	return message.Dev, unix.ByteSliceToString(message.payload[unix.SizeofDmTargetSpec:])
}

func newMapped(t *testing.T, name string, size uint64, kind, table string) *mapped {
	m := &mapped{t: t, name: name}
	device, _ := m.ioctl(unix.DM_DEV_CREATE, nil)
	t.Cleanup(func() {
		if slices.Contains(mappedDevices(), name) {
			m.ioctl(unix.DM_DEV_REMOVE, nil)
		}
	})
	spec := unix.DmTargetSpec{Length: size / 512}
	copy(spec.Target_type[:], kind)
	m.ioctl(unix.DM_TABLE_LOAD, append(bytes.Clone((*[unix.SizeofDmTargetSpec]byte)(unsafe.Pointer(&spec))[:]), table...))
	m.ioctl(unix.DM_DEV_SUSPEND, nil) // which resumes it
	m.path = fmt.Sprint("/dev/dm-", unix.Minor(device))
	return m
}

// allocated is how many bytes of the pool a thin volume uses.
func (m *mapped) allocated() (bytes int64) {
	_, status := m.ioctl(unix.DM_TABLE_STATUS, nil)
	_, err := fmt.Sscan(status, &bytes)
	labtest.Must(m.t, err)
	return bytes * 512
}

// thinReplica is a new replica of 16 TiB in a pool with chunks of 64 KiB, which has old data.
func thinReplica(t *testing.T, features string) (*mapped, *replica.Disk) {
	const size = 16 << 40
	f, err := os.OpenFile(disk, os.O_WRONLY, 0)
	labtest.Must(t, err)
	_, err = f.Write(append(make([]byte, 4<<20), bytes.Repeat([]byte{'x'}, 4<<20)...))
	labtest.Must(t, errors.Join(err, f.Sync(), f.Close()))
	metadata, data := newMapped(t, "metadata", 4<<20, "linear", disk+" 0"), newMapped(t, "data", 32<<20, "linear", disk+" 8192")
	pool := newMapped(t, "pool", 32<<20, "thin-pool", strings.Join([]string{metadata.path, data.path, "128 0", features}, " "))
	pool.ioctl(unix.DM_TARGET_MSG, append(make([]byte, 8), "create_thin 0"...))
	volume := newMapped(t, "volume", size+1<<20, "thin", pool.path+" 0")
	g, err := replica.Plan(size)
	labtest.Must(t, err)
	labtest.Must(t, replica.Create(volume.path, mirror.Head{Mirror: "m", ID: "c", Geometry: g, Blank: true}, false))
	d, err := replica.Open(volume.path)
	labtest.Must(t, err)
	t.Cleanup(func() { d.Close() })
	return volume, d
}

// zeroBetween fills 1 MiB, zeroes all but its first and last block, and then writes one in the middle.
func zeroBetween(t *testing.T, d *replica.Disk) {
	const block, length = mirror.BlockSize, 1 << 20
	want, got := replica.Aligned(length), replica.Aligned(length)
	copy(want, bytes.Repeat([]byte{'A'}, length))
	labtest.Must(t, d.WriteAt(want, 0, false))
	labtest.Must(t, d.Zero(block, length-2*block, false))
	clear(want[block : length-block])
	want[length/2] = 'B'
	labtest.Must(t, d.WriteAt(want[length/2:][:block], length/2, true))
	if _, err := d.ReadAt(got, 0); err != nil || !bytes.Equal(got, want) {
		t.Errorf("the range has %d bytes that are not zero: %v", length-bytes.Count(got, []byte{0}), err)
	}
}

// TestThinVolume: a new replica is blank and takes only its header, and zeroing frees whole chunks.
func TestThinVolume(t *testing.T) {
	volume, d := thinReplica(t, "0")
	if !d.Head().Blank || !d.Frees() || d.Exposes() || volume.allocated() != 1<<20 {
		t.Errorf("%+v, frees %v, takes %d bytes", d.Head(), d.Frees(), volume.allocated())
	}
	zeroBetween(t, d)
	if volume.allocated() != 1<<20+3*64<<10 {
		t.Errorf("it takes %d bytes", volume.allocated())
	}
}

// TestThinVolumeWithoutZeroing: in such a pool a freed chunk would come back with old data.
func TestThinVolumeWithoutZeroing(t *testing.T) {
	_, d := thinReplica(t, "1 skip_block_zeroing")
	if d.Head().Blank || d.Frees() || !d.Exposes() {
		t.Errorf("%+v, frees %v", d.Head(), d.Frees())
	}
	zeroBetween(t, d)
}
