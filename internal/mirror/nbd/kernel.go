package nbd

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"

	"srr/internal/base/distro"
)

// The kernel's generic netlink family "nbd" (linux/nbd-netlink.h).
const (
	kernelConnect     = 1
	kernelDisconnect  = 2
	kernelReconfigure = 3

	attributeIndex           = 1
	attributeSize            = 2
	attributeBlockSize       = 3
	attributeTimeout         = 4
	attributeServerFlags     = 5
	attributeSockets         = 7
	attributeDeadConnTimeout = 8 // DEAD_CONN_TIMEOUT
	attributeBackend         = 10

	attributeSocket = 1 // in SOCKETS, and in that the file descriptor
)

const (
	// requestTimeout is the number of seconds without a reply after which the kernel drops a connection and resends on
	// the next one. After a crash of the server, requests in flight are delayed that long. SetTimeout raises it.
	requestTimeout = 5
	// deadConnTimeout is the number of seconds for which a device without a server holds requests before failing them:
	// long enough for any restart.
	deadConnTimeout = 600
	// stalledConnTimeout replaces it while the disk is stalled: the kernel drops the connection then, and gets a new one
	// only when the stall has ended. It is 20 days, which still fits into the jiffies of a 32-bit kernel.
	stalledConnTimeout = 20 * 24 * 3600
)

// Load ensures that the kernel's nbd module is loaded and recent enough.
func Load() error {
	_, err := family()
	return err
}

// Loadable says why Load would fail, and loads nothing.
func Loadable(ctx context.Context) error {
	_, missing := os.Stat("/sys/module/nbd")
	if missing == nil { // otherwise the query would load it
		if f, err := netlink.GenlFamilyGet("nbd"); err == nil {
			return checkFamily(f) // this also accounts for backports
		}
	}
	var host unix.Utsname
	if unix.Uname(&host) == nil {
		if err := checkRelease(unix.ByteSliceToString(host.Release[:])); err != nil {
			return err
		}
	}
	if missing == nil {
		return nil
	}
	return modprobe(ctx, "--dry-run", "nbd")
}

// errOldKernel: only since NBD_ATTR_BACKEND_IDENTIFIER does a device carry the name of its disk, by which
// the next process finds it.
var errOldKernel = errors.New("a mirrored disk as a block device needs Linux 5.14 or later: upgrade the kernel, or use socket")

func checkFamily(f *netlink.GenlFamily) error {
	if f.MaxAttr < attributeBackend {
		return errOldKernel
	}
	return nil
}

// checkRelease checks the output of uname -r. It accepts a release that it cannot parse.
func checkRelease(release string) error {
	var major, minor int
	if _, err := fmt.Sscanf(release, "%d.%d", &major, &minor); err == nil && (major < 5 || major == 5 && minor < 14) {
		return fmt.Errorf("this is Linux %s, and %w", release, errOldKernel)
	}
	return nil
}

// family asks the kernel for the number of "nbd", and loads the module where it is missing.
func family() (int, error) {
	f, err := netlink.GenlFamilyGet("nbd")
	if errors.Is(err, unix.ENOENT) {
		if err := modprobe(context.Background(), "nbd"); err != nil {
			return 0, err
		}
		f, err = netlink.GenlFamilyGet("nbd")
	}
	if err != nil {
		return 0, fmt.Errorf("ask the kernel for its module nbd: %w", err)
	}
	return int(f.ID), checkFamily(f)
}

// modprobe runs that program. Its error is one line, and names the package.
func modprobe(ctx context.Context, args ...string) error {
	out, err := exec.CommandContext(ctx, "modprobe", args...).CombinedOutput()
	if err == nil {
		return nil
	}
	if said := bytes.Join(bytes.Fields(out), []byte(" ")); len(said) > 0 {
		err = fmt.Errorf("%w: %s", err, said)
	}
	return fmt.Errorf("load the kernel's module nbd (%s): %w", distro.Local().Install("kernel-modules"), err)
}

// execute sends a netlink command to the kernel, and returns its response.
func execute(command uint8, attributes ...*nl.RtAttr) ([]byte, error) {
	id, err := family()
	if err != nil {
		return nil, err
	}
	request := nl.NewNetlinkRequest(id, unix.NLM_F_ACK)
	request.AddData(&nl.Genlmsg{Command: command, Version: 1})
	for _, a := range attributes {
		request.AddData(a)
	}
	answers, err := request.Execute(unix.NETLINK_GENERIC, 0)
	if err != nil || len(answers) == 0 {
		return nil, err
	}
	return answers[0], nil
}

func number32(attribute int, n uint32) *nl.RtAttr {
	return nl.NewRtAttr(attribute, nl.Uint32Attr(n))
}

func number64(attribute int, n uint64) *nl.RtAttr {
	return nl.NewRtAttr(attribute, nl.Uint64Attr(n))
}

func sockets(fd uintptr) *nl.RtAttr {
	list := nl.NewRtAttr(attributeSockets|unix.NLA_F_NESTED, nil)
	list.AddRtAttr(attributeSocket|unix.NLA_F_NESTED, nil).AddRtAttr(attributeSocket, nl.Uint32Attr(uint32(fd)))
	return list
}

func backend(name string) *nl.RtAttr {
	return nl.NewRtAttr(attributeBackend, nl.ZeroTerminated(name))
}

// connect makes the kernel use a socket for a device that was free, and returns its number.
func connect(fd uintptr, d Disk, name string, timeout time.Duration) (index int, err error) {
	answer, err := execute(kernelConnect, number64(attributeSize, uint64(d.Size())), number64(attributeBlockSize, uint64(sectorSize(d))),
		seconds(timeout), number64(attributeDeadConnTimeout, deadConnTimeout),
		number64(attributeServerFlags, uint64(transmissionFlags(d))), sockets(fd), backend(name))
	if err != nil {
		return 0, err
	}
	if len(answer) < nl.SizeofGenlmsg {
		return 0, errors.New("the kernel did not report the number of the nbd device")
	}
	attributes, err := nl.ParseRouteAttrAsMap(answer[nl.SizeofGenlmsg:])
	value := attributes[attributeIndex].Value
	if err != nil || len(value) != 4 {
		return 0, errors.New("the kernel did not report the number of the nbd device")
	}
	return int(nl.NativeEndian().Uint32(value)), nil
}

// reconfigure changes a device in use. A socket replaces a dead one; the kernel also reports success if none is dead.
func reconfigure(index int, name string, changes ...*nl.RtAttr) error {
	_, err := execute(kernelReconfigure, append(changes, number32(attributeIndex, uint32(index)), backend(name))...)
	return err
}

// attached reports whether a device still has or waits for a server, which the kernel reveals only through a
// reconfigure command. A detached device stays in use until its last user closes it.
func attached(index int, name string) (bool, error) {
	err := reconfigure(index, name)
	if errors.Is(err, unix.EINVAL) {
		return false, nil
	}
	return err == nil, err
}

func disconnect(index int) error {
	_, err := execute(kernelDisconnect, number32(attributeIndex, uint32(index)))
	return err
}

// InUse is an nbd device of this host that is in use.
type InUse struct {
	Index int    // N of /dev/nbdN
	Name  string // as passed to Attach; "": the device belongs to another program
	Size  int64  // in bytes
}

// List returns the devices in use. After Detach a device stays in the list while it is open or mounted.
func List() ([]InUse, error) {
	const places = "/sys/block/nbd*/pid" // only devices in use have it
	pids, err := filepath.Glob(places)
	if err != nil {
		return nil, err
	}
	var list []InUse
	for _, p := range pids {
		dir := filepath.Dir(p)
		index, err := strconv.Atoi(strings.TrimPrefix(filepath.Base(dir), "nbd"))
		if err != nil {
			return nil, fmt.Errorf("%s is not an nbd device", dir)
		}
		sectors, err := attribute(dir, "size")
		if err != nil {
			return nil, err
		}
		size, err := strconv.ParseInt(sectors, 10, 64)
		if err != nil {
			return nil, fmt.Errorf("size of %s: %w", dir, err)
		}
		name, err := attribute(dir, "backend")
		if err != nil && !errors.Is(err, os.ErrNotExist) {
			return nil, err
		}
		list = append(list, InUse{Index: index, Name: name, Size: size * 512})
	}
	return list, nil
}

func attribute(dir, name string) (string, error) {
	b, err := os.ReadFile(filepath.Join(dir, name))
	return strings.TrimSpace(string(b)), err
}
