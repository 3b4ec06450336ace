package pacemaker

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"

	"srr/internal/migrate"
)

// mirror is a DRBD volume.
type mirror struct {
	resource     string           // its name in DRBD
	paths        []string         // of the DRBD device
	devices      map[*node]string // backing devices
	drbdMetadata map[*node]string // if it is external
	mount        string
	mountOptions string
}

// adoptDRBD creates a mirror for each volume of a DRBD resource.
func (c *cluster) adoptDRBD(r *resource) {
	u, name := r.unit, r.parameters.text("drbd_resource")
	e := find(c.drbd.all("resource"), func(e *element) bool { return e.attr("name") == name })
	promotes := r.promotable() || r.element == e // see adoptAutoPromoted
	switch {
	case r.provider != "linbit" || !promotes:
		u.refuse(r.Place, "%s is not a promotable ocf:linbit:drbd resource", r)
		return
	case c.drbd == nil:
		u.refuse(r.Place, "the backing devices of %s are not in the CIB: add the output of drbdadm dump-xml", r)
		return
	case e == nil:
		u.refuse(r.Place, "%s has no DRBD resource %q", c.drbd.File, clip(name))
		return
	case c.adopted[e] != nil:
		u.refuse(r.Place, "%s controls the same DRBD resource as %s", r, c.adopted[e])
		return
	}
	c.adopted[e] = r
	c.readDRBDOptions(r, e)
	volumes := c.readVolumes(r, e)
	if len(volumes) == 0 || len(u.nodes) == 0 {
		u.refuse(e.Place, "DRBD resource %s has no backing device on a node that may run it", clip(name))
		return
	}
	for _, number := range slices.Sorted(maps.Keys(volumes)) {
		m, serviceName := volumes[number], r.id
		if len(volumes) > 1 {
			serviceName += "-" + number
		} else {
			m.paths = append(m.paths, "/dev/drbd/by-res/"+name)
		}
		if fs := m.soleFilesystem(u); fs != nil {
			r.services = append(r.services, c.mountMirror(m, fs))
		} else {
			s := c.newService(r, serviceName)
			s.mirror = m
			u.changed(r.Place, "volume %s of DRBD resource %s becomes the device /dev/srr/%s; change the files that name the DRBD device, such as mount units or definitions of virtual machines",
				clip(number), clip(name), s.name)
		}
	}
}

// devicePaths returns the names of a volume's DRBD device on one host.
func devicePaths(resource string, volume *element) []string {
	device := volume.child("device")
	paths := []string{"/dev/drbd" + device.attr("minor"), "/dev/drbd/by-res/" + resource + "/" + cmp.Or(volume.attr("vnr"), "0")}
	if path := device.content(); path != "" {
		paths = append(paths, path)
	}
	if disk := volume.child("disk").content(); strings.HasPrefix(disk, "/") {
		paths = append(paths, "/dev/drbd/by-disk/"+strings.TrimPrefix(disk, "/dev/"))
	}
	return paths
}

// readVolumes returns the volumes by number, and keeps the unit to the nodes that have all of them.
func (c *cluster) readVolumes(r *resource, e *element) map[string]*mirror {
	u, name, volumes := r.unit, e.attr("name"), map[string]*mirror{}
	for _, host := range e.all("host") {
		n := c.host(host.attr("name"))
		if n == nil || !slices.Contains(u.nodes, n) {
			u.leftOut(host.Place, "the replica of %s on %s: that host is not a node that may run the group", clip(name), clip(host.attr("name")))
			continue
		}
		if address := host.child("address").content(); !slices.Contains(n.addressTexts(), address) {
			u.changed(host.Place, "%s replicates through its address in peers, not through %s", n.name, clip(address))
		}
		for _, volume := range host.all("volume") {
			number := cmp.Or(volume.attr("vnr"), "0")
			if volumes[number] == nil {
				volumes[number] = &mirror{resource: name, devices: map[*node]string{}, drbdMetadata: map[*node]string{}}
			}
			volumes[number].readReplica(n, volume)
		}
	}
	for _, m := range volumes {
		u.nodes = slices.DeleteFunc(u.nodes, func(n *node) bool {
			if m.devices[n] == "" {
				u.changed(e.Place, "%s has no backing device for %s, so it does not run the group", n.name, clip(name))
			}
			return m.devices[n] == ""
		})
	}
	return volumes
}

func (m *mirror) readReplica(n *node, volume *element) {
	m.paths = appendNew(m.paths, devicePaths(m.resource, volume)...)
	if disk := volume.child("disk").content(); strings.HasPrefix(disk, "/") {
		m.devices[n] = disk
	}
	meta := cmp.Or(volume.child("meta-disk"), volume.child("flexible-meta-disk"))
	switch path, index := meta.content(), meta.attr("index"); {
	case !strings.HasPrefix(path, "/"):
	case index != "":
		m.drbdMetadata[n] = path + "[" + index + "]"
	default:
		m.drbdMetadata[n] = path
	}
}

// commonMetadata returns DRBD's external metadata if it is the same on all nodes, or "".
func (m *mirror) commonMetadata(nodes []*node) string {
	first := m.drbdMetadata[nodes[0]]
	if slices.ContainsFunc(nodes, func(n *node) bool { return m.drbdMetadata[n] != first }) {
		return ""
	}
	return first
}

func (c *cluster) readDRBDOptions(r *resource, e *element) {
	u, name := r.unit, clip(e.attr("name"))
	var options []string
	protocol := "C"
	visit := func(part *element) {
		key, text := part.attr("name"), part.attr("value")
		protocol = cmp.Or(part.attr("protocol"), protocol)
		switch {
		case part.name == "option" && key == "allow-two-primaries" && !isFalse(text):
			u.refuse(part.Place, "DRBD resource %s is dual-primary (allow-two-primaries), and a mirror has one primary", name)
		case part.name == "option" && key == "protocol":
			protocol = text
		case part.name == "option":
			options = append(options, key)
		case part.name == "disk" && drbdDevice.MatchString(part.content()), strings.HasPrefix(part.name, "stacked"):
			u.refuse(part.Place, "DRBD resource %s is stacked on another", name)
		case !among(part.name, "common resource host volume device disk meta-disk flexible-meta-disk address section connection path node-id"):
			options = append(options, part.name)
		}
	}
	c.drbd.child("common").walk(visit)
	e.walk(visit)
	if !strings.EqualFold(protocol, "C") {
		u.changed(e.Place, "DRBD resource %s uses protocol %s; a mirror is synchronous, so each write waits for the other replica", name, clip(protocol))
	}
	if len(options) > 0 {
		u.minor(e.Place, "the options of DRBD resource %s (%s): a mirror has its own rules, and calls no handlers", name, list(options))
	}
	r.noteParameters("drbd_resource drbdconf")
}

// noteParameters reports the parameters of an agent that a mirror replaces, other than the imported ones.
func (r *resource) noteParameters(imported string) {
	if rest := slices.DeleteFunc(slices.Collect(maps.Keys(r.parameters)), func(name string) bool { return among(name, imported) }); len(rest) > 0 {
		r.unit.minor(r.Place, "the parameters %s of %s: a mirror has no such settings", list(rest), r)
	}
}

// soleFilesystem returns the Filesystem resource that is the only user of the volume, or nil.
func (m *mirror) soleFilesystem(u *unit) *resource {
	users := slices.DeleteFunc(u.members(), func(r *resource) bool {
		return !slices.ContainsFunc(r.parameters.sorted(), func(v value) bool { return slices.Contains(m.paths, v.text) })
	})
	if len(users) != 1 {
		return nil
	}
	fs := users[0]
	if !fs.isOCF("Filesystem") || !slices.Contains(m.paths, fs.parameters.text("device")) || fs.parameters.text("directory") == "" ||
		fs.parameters["options"].secret() || fs.stopped || len(fs.services) > 0 {
		return nil
	}
	return fs
}

// mountMirror makes one service of a volume and its Filesystem resource.
func (c *cluster) mountMirror(m *mirror, fs *resource) *service {
	s := c.newService(fs, fs.id)
	s.mirror = m
	m.mount = cmp.Or(strings.TrimRight(fs.parameters.text("directory"), "/"), "/")
	m.mountOptions = fs.parameters.text("options")
	fs.noteParameters("device directory options fstype")
	fs.unit.minor(fs.Place, "%s and DRBD resource %s become the mirror %s, which starts where the mount did, and detects the type of the file system",
		fs, clip(m.resource), s.name)
	return s
}

var (
	drbdPrefix = regexp.MustCompile(`/dev/drbd[\w./-]*`)
	// drbdDevice matches the names that DRBD allows for a device, and no volume of a volume group such as drbdpool.
	drbdDevice = regexp.MustCompile(`^/dev/drbd(\d+(p\d+)?|_[^/]*|/by-(res|disk)/.*)$`)
)

// redirect returns the value of a parameter with the mirrors of its unit in the place of DRBD's devices.
func (c *cluster) redirect(s *service, v value) string {
	r, u := s.from, s.from.unit
	if u.hasMirror() && r.isOCF("Filesystem") && v.name == "device" && byContent.MatchString(v.text) {
		u.refuse(v.Place, "%s finds its device by label or UUID, which the backing device of a mirror has too; name the DRBD device instead", r)
	}
	return drbdPrefix.ReplaceAllStringFunc(v.text, func(path string) string {
		disk := find(u.services, func(t *service) bool { return t.mirror != nil && slices.Contains(t.mirror.paths, path) })
		if disk == nil && !drbdDevice.MatchString(path) {
			return path
		}
		if disk == nil || disk.mirror.mount != "" {
			if !u.refused() {
				u.refuse(v.Place, "the parameter %s of %s names a DRBD device that no DRBD resource of its group provides to it; add the output of drbdadm dump-xml, or check for a mandatory colocation with the promoted DRBD clone", clip(v.name), r)
			}
			return path
		}
		s.dependsOn = appendNew(s.dependsOn, disk)
		device := "/dev/srr/" + disk.name
		u.changed(v.Place, "the parameter %s of %s names %s instead of the DRBD device", clip(v.name), r, device)
		return device
	})
}

var byContent = regexp.MustCompile(`^(-[LU]|--(label|uuid)|LABEL=|UUID=|/dev/disk/by-(uuid|label)/)`)

// noteUnusedDRBD reports the DRBD resources that Pacemaker does not control.
func (c *cluster) noteUnusedDRBD() {
	for _, e := range c.drbd.all("resource") {
		if !c.hasAgent(e) && len(c.usersOf(e, c.primitives)) == 0 {
			c.Add(migrate.LeftOut, e.Place, "DRBD resource %s: no resource of the CIB controls it, or names its device", clip(e.attr("name")))
		}
	}
}
