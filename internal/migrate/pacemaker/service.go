package pacemaker

import (
	"fmt"
	"maps"
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"srr/internal/agent/ocf"
	"srr/internal/migrate"
)

// service is a service of the output. It has one of address, systemdUnit, ocf and mirror, or only a guard.
type service struct {
	name string
	from *resource

	address     string
	systemdUnit string
	ocf         ocf.Name
	parameters  map[string]string
	passwords   []value // parameters that stay out of the definition
	mirror      *mirror
	guard       *guard

	dependsOn      []*service
	manual         bool
	optional       bool // not critical
	fenceOnFailure bool // of a stop
	timeouts       map[string]time.Duration
	interval       time.Duration // of the check
	checkTimeout   time.Duration
	checkCommand   []string // nil: the agent's monitor
	restarts       int      // -1: the default
	failureTimeout time.Duration
}

func (c *cluster) newService(r *resource, name string) *service {
	s := &service{name: c.names.Next(name, "service"), from: r, restarts: -1, timeouts: map[string]time.Duration{}}
	if s.name != strings.ToLower(name) {
		r.unit.minor(r.Place, "%s is called %s", r, s.name)
	}
	r.services = append(r.services, s)
	r.unit.services = append(r.unit.services, s)
	return s
}

// translate creates the services of a unit.
func (c *cluster) translate(u *unit) {
	members := u.members()
	for _, r := range members {
		if r.promotable() {
			c.checkPromotable(r)
		}
		if r.isDRBD() {
			c.adoptDRBD(r)
		}
	}
	members = append(members, c.adoptAutoPromoted(u)...)
	for _, r := range members {
		if len(r.services) == 0 && !r.isDRBD() {
			c.translateAgent(r)
		}
	}
	c.addGuards(u)
	if u.refused() {
		return
	}
	u.name = u.services[0].name
	if len(u.services) > 1 {
		u.name = c.groupName(u)
	}
	for _, r := range members {
		c.readMeta(r)
		c.readOperations(r)
	}
	c.applyOptionalOrders(u)
	c.linkServices(u)
	c.chooseExclusion(u)
	c.requireFencing(u)
	u.markManual()
	u.markOptional()
	c.rankNodes(u)
}

// groupName differs from the names of all services, since commands accept both.
func (c *cluster) groupName(u *unit) string {
	if group := find(u.tops, func(r *resource) bool { return r.name == "group" }); group != nil {
		return c.names.Next(group.id, "group")
	}
	last := u.services[0]
	for _, s := range u.services {
		if !s.onlyGuards() {
			last = s
		}
	}
	return c.names.Next(last.name+"-group", "group")
}

func (s *service) onlyGuards() bool { return s.guard != nil && s.address == "" }

func (u *unit) hasMirror() bool {
	return slices.ContainsFunc(u.services, func(s *service) bool { return s.mirror != nil })
}

func (c *cluster) translateAgent(r *resource) {
	u, s := r.unit, c.newService(r, r.id)
	switch {
	case r.isUnit():
		s.systemdUnit = r.unitName()
		if r.class != "systemd" {
			u.minor(r.Place, "%s becomes the unit %s", clip(r.agent()), clip(s.systemdUnit))
		}
		if len(r.parameters) > 0 {
			u.notes.Add(migrate.Ignored, r.Place, "the parameters of %s (%s): a unit takes none", r, list(slices.Collect(maps.Keys(r.parameters))))
		}
	case r.isOCF("IPaddr IPaddr2") && r.provider == "heartbeat" && s.takeAddress():
	default:
		s.ocf = ocf.Name(r.agent())
		c.takeParameters(s)
		if r.isOCF("LVM LVM-activate ZFS") && u.hasMirror() {
			u.changed(r.Place, "%s: LVM or ZFS must look for its devices in /dev/srr, and must ignore the backing devices; change the filter in lvm.conf", r)
		}
		if r.provider == "pacemaker" {
			u.changed(r.Place, "the agent %s of %s is part of Pacemaker: keep it installed", clip(r.agent()), r)
		}
	}
}

// takeAddress makes a virtual IP of an IPaddr2 resource, and reports whether that keeps its meaning.
func (s *service) takeAddress() bool {
	r, u := s.from, s.from.unit
	var tuning, others []string
	for name, v := range r.parameters {
		switch {
		case among(name, "ip cidr_netmask nic iflabel") || v.text == "":
		case strings.HasPrefix(name, "arp_") || among(name, "send_arp_opts flush_routes run_arping broadcast"):
			tuning = append(tuning, name)
		default:
			others = append(others, name)
		}
	}
	ip, err := netip.ParseAddr(r.parameters.text("ip"))
	bits, nic, label := prefixLength(r.parameters.text("cidr_netmask")), r.parameters.text("nic"), r.parameters.text("iflabel")
	const stays = "%s stays an OCF agent, without srrd's protection of addresses: "
	switch {
	case err != nil || len(others) > 0:
		u.changed(r.Place, stays+"addresses takes only an IP address, cidr_netmask, nic and iflabel", r)
		return false
	case bits <= 0 || nic == "" && (bits == ip.BitLen() || label != ""):
		u.changed(r.Place, stays+"its subnet or interface is not in the CIB; better write addresses: [%s/LENGTH]", r, ip)
		return false
	case bits == ip.BitLen():
		s.address = ip.String()
	default:
		s.address = fmt.Sprintf("%s/%d", ip, bits)
	}
	if nic != "" {
		s.address += "@" + nic
	}
	if label != "" {
		s.address += ":" + label
	}
	if len(tuning) > 0 {
		u.minor(r.Place, "%s of %s: srrd configures and announces the address in its own way", list(tuning), r)
	}
	return true
}

// prefixLength reads 24 and 255.255.255.0, and returns 0 for anything else.
func prefixLength(text string) int {
	if mask, err := netip.ParseAddr(text); err == nil {
		bits, _ := net.IPMask(mask.AsSlice()).Size()
		return bits
	}
	bits, _ := strconv.Atoi(text)
	return bits
}

var (
	secretName = regexp.MustCompile(`(?i)passw|passphrase|pass$|pass_|pwd|secret|token|credential|community|(api|access|auth|private|account)_?key|^key$`)
	// secretText matches a password among options, in a URL, or kept by cibsecret.
	secretText = regexp.MustCompile(`(?i)(passw\w*|(\b|_)pass|pwd|secret|token)\s*[=:]|(_|api-?)key\s*=\s*[^/\s]|--?passw\w*\s` +
		`|(^|\s)(?-i:-u\s*\S+\s+-p[^\s\d])|://[^/@\s]*:[^/\s]*@|^lrm://$`)
	fileName = regexp.MustCompile(`(?i)(file|path|dir|script)$`)
)

// secret reports whether a parameter seems to hold a password, rather than a switch or the path of a file with one.
func (v value) secret() bool {
	harmless := v.text == "" || among(strings.ToLower(v.text), "true false") || fileName.MatchString(v.name) && strings.HasPrefix(v.text, "/")
	return secretName.MatchString(v.name) && !harmless || secretText.MatchString(v.text)
}

func (c *cluster) takeParameters(s *service) {
	r := s.from
	s.parameters = map[string]string{}
	for _, v := range r.parameters.sorted() {
		if !v.secret() {
			s.parameters[v.name] = c.redirect(s, v)
			continue
		}
		s.withhold(r, v, "parameters")
	}
}

// withhold keeps a parameter of r out of the definition. Where names the place at which the operator can add it.
func (s *service) withhold(r *resource, v value, where string) {
	s.passwords = append(s.passwords, v)
	s.from.unit.leftOut(v.Place, "the parameter %s of %s seems to hold a password, and is only in %s: the history of a shared cluster would keep it for ever. "+
		"Give it to the program in another way, or add it to %s; then remove activate: manual from the group", clip(v.name), r, s.passwordFile(), where)
}

func (s *service) passwordFile() string { return "passwords/" + s.name + ".yaml" }

// chooseExclusion makes a unit strict if Pacemaker did not let it run twice, or if that would destroy data.
func (c *cluster) chooseExclusion(u *unit) {
	u.strict = c.fencingEnabled() || c.stopsWithoutQuorum()
	for _, s := range u.services {
		u.strict = u.strict || s.isStorage() || s.mirror != nil || s.from.promotable()
	}
	u.sharedDisk = slices.ContainsFunc(u.services, (*service).isSharedDisk)
}

func (s *service) isStorage() bool {
	return s.ocf.Storage() || strings.HasSuffix(s.systemdUnit, ".mount")
}

func (s *service) isSharedDisk() bool {
	diskless := among(s.parameters["fstype"], "nfs nfs4 cifs smbfs glusterfs ceph tmpfs none")
	return s.isStorage() && !diskless && !s.onMirror()
}

func (s *service) onMirror() bool {
	return slices.ContainsFunc(s.from.unit.services, func(t *service) bool { return t.mirror != nil && reaches(s, t, dependencies) })
}
