package config

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/goccy/go-yaml/ast"

	"srr/internal/lease"
)

// StorageVoter is a storage witness in quorum.voters.
type StorageVoter struct {
	// A shared block device, or a file on an NFS or (untested) SMB mount.
	Device string `yaml:"device" need:"required" is:"path"`
}

func (a *VoterAddress) decodeDevice(d *decoder, n ast.Node) {
	before := len(d.l.problems)
	var v StorageVoter
	d.into(n, &v, "")
	if len(d.l.problems) > before {
		return
	}
	if what, hint := DeviceRefusal(v.Device); what != "" {
		d.fail(n, hint, "%s", what)
		return
	}
	a.device = v.Device
}

// DeviceRefusal returns why a path cannot name a storage witness, and a hint; "" if it can.
func DeviceRefusal(path string) (what, hint string) {
	if path == "" {
		return `"device" is missing`, "write {device: /dev/disk/by-id/…}, or the address of a host"
	}
	if what, hint := PathRefusal(path); what != "" {
		return what, hint
	}
	switch {
	case len(path) > lease.MaxDevice:
		return fmt.Sprintf("the path is longer than %d bytes", lease.MaxDevice), "use a shorter name of the device"
	case !utf8.ValidString(path) || strings.ContainsFunc(path, func(r rune) bool { return !unicode.IsPrint(r) }):
		return fmt.Sprintf("%q has a character that is not printable", Clip(path)), "use another name of the device"
	case path == "/":
		return "/ is a directory", "name a block device, or a file on an NFS or (untested) SMB mount"
	case path != filepath.Clean(path):
		return fmt.Sprintf("%q is not in its shortest form", Clip(path)), "write " + filepath.Clean(path)
	case strings.HasPrefix(path, "/dev/srr/"):
		return path + " is a mirrored disk, which itself needs the quorum", independentStorage
	}
	return "", ""
}

const independentStorage = "use storage that works without either server, and that no service uses"

// unstableDevice matches the names that the kernel assigns in the order of discovery.
var unstableDevice = regexp.MustCompile(`^/dev/((sd|vd|xvd|hd)[a-z]+[0-9]*|nvme[0-9]+n[0-9]+(p[0-9]+)?|dm-[0-9]+|(nbd|rbd)[0-9]+(p[0-9]+)?)$`)

// storageWitness rejects a storage witness that the cluster itself uses, or that has the name of a node.
func (v *validator) storageWitness() {
	q := v.file.Quorum
	if q == nil || q.Voters.storage().Device == "" {
		return
	}
	w := q.Voters.storage()
	at := v.where(q.Voters[w.Name])
	if w.Name == v.node || v.file.Peers[w.Name] != nil {
		v.failAt(at, "give the storage witness a name of its own, such as lun", "%s is a node, so it cannot be a storage witness", w.Name)
	}
	if unstableDevice.MatchString(w.Device) {
		v.warnAt(at, "use its name in /dev/disk/by-id", "%s may be another disk after a reboot, or on the other server", w.Device)
	}
	for _, name := range v.names {
		s := v.file.Services[name]
		switch dir := s.mountPoint(); {
		case s.Mirror.Device == w.Device, s.Mirror.Metadata == w.Device:
			v.failAt(at, independentStorage, "%s holds a replica of the mirrored disk %s", w.Device, name)
		case s.OCF != "" && s.Parameters["device"] == w.Device:
			v.failAt(at, independentStorage, "%s is the device of service %s", w.Device, name)
		case dir != "" && strings.HasPrefix(w.Device, filepath.Clean(dir)+"/"):
			v.failAt(at, independentStorage, "%s is below %s, which service %s mounts on one server at a time", w.Device, dir, name)
		}
	}
}

// storageServers rejects a storage witness beside a voter that is not a server.
func (l *loader) storageServers(f *File, c *Config) {
	w := c.Quorum.Storage
	if w.Device == "" || l.shared != nil || len(c.Quorum.Voters) != 2 {
		return
	}
	for _, voter := range c.Quorum.Voters {
		isWitness := voter.Name == c.Name && !l.has(&f.Node.RouterID)
		if len(f.Peers) > 0 {
			isWitness = f.Peers[voter.Name] == nil
		}
		if isWitness {
			l.failAt(l.where(f.Quorum.Voters[w.Name]), "list two servers, and either a witness host or a device",
				"a storage witness decides between two servers, but %s is a witness host", voter.Name)
		}
	}
}

// StorageProber is an optional interface of a Prober. The daemon's lacks it, because the daemon tests its storage witness
// continuously, and must not wait for it.
type StorageProber interface {
	// CheckStorage checks the storage witness of the configuration, without writing to it.
	CheckStorage(context.Context, *Config) error
}

func (l *loader) storageChecks(c *Config, f *File, prober Prober) []hostCheck {
	p, able := prober.(StorageProber)
	if _, votes := c.Quorum.Voter(c.Name); !able || !votes || c.Quorum.Storage.Device == "" {
		return nil
	}
	return []hostCheck{{
		at: l.where(f.Quorum.Voters[c.Quorum.Storage.Name]), policy: advisory,
		run: func(ctx context.Context) error { return p.CheckStorage(ctx, c) },
	}}
}

// OwnAddresses describes the addresses of the services, and those of the two servers of a storage witness.
func (c *Config) OwnAddresses() map[netip.Addr]string {
	own := map[netip.Addr]string{}
	for i := range c.Services {
		for _, a := range c.Services[i].Addresses {
			own[a] = "the address of service " + c.Services[i].Name
		}
	}
	for _, p := range c.Peers {
		if _, votes := c.Quorum.Voter(p.Name); !votes && len(c.Peers) > 2 {
			continue
		}
		for _, a := range append(slices.Clone(c.Links[p.Name]), p.Address.Addr()) {
			own[a] = "the address of server " + p.Name
		}
	}
	if c.Quorum.Storage.Device == "" {
		return own // a voter may be a witness host, which may well serve the storage that replaces it
	}
	for _, v := range c.Quorum.Voters {
		for _, a := range append(slices.Clone(c.Links[v.Name]), v.Address.Addr()) {
			own[a] = "the address of server " + v.Name
		}
	}
	return own
}

// OwnDevices describes the devices that the services of this node use, by path.
func (c *Config) OwnDevices() map[string]string {
	own := map[string]string{}
	for i := range c.Services {
		s := &c.Services[i]
		own[s.Agent.Mirror.Device] = "the replica of the mirrored disk " + s.Name
		own[s.Agent.Mirror.Metadata] = "the metadata of the mirrored disk " + s.Name
		own[s.Agent.Parameters["device"]] = "the device of service " + s.Name
	}
	maps.DeleteFunc(own, func(path, _ string) bool { return !filepath.IsAbs(path) })
	return own
}
