package config

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/base/tolerance"
	"srr/internal/service"
)

type addr = netip.Addr

// validator checks the constraints between values.
type validator struct {
	*loader
	file      *File
	names     []string          // of the services, sorted
	resources map[string]string // see resourceOf
}

func (v *validator) all(self routerid.ID) {
	owner := map[addr]string{}
	for _, name := range v.names {
		s := v.file.Services[name]
		v.markIfInvalid(s, func() {
			v.addresses(name, s, owner, self)
			v.createdInterfaces(s)
			v.announceEvery(s)
			v.checkAgentKeys(s)
			v.checkPublishing(name, s)
			v.membership(s)
			v.times(s)
			v.scope(s)
			v.strict(s)
			v.mirror(name, s)
			if s.isAnycast() {
				v.anycast(s)
			} else {
				v.overlap(name, s)
			}
		})
	}
	v.voterAddresses(owner, self)
	v.storageWitness()
	v.peerAddresses(owner)
	v.linkAddresses(owner)
	v.memberAddresses()
	v.dependencies()
	v.storageUse()
	v.antiAffinity()
}

// scope rejects link scope, which crashes ospfd.
func (v *validator) scope(s *ServiceSection) {
	if s.Scope.Link != "" {
		v.failAt(v.where(&s.Scope.Link, &s.Scope), "remove it for the area of this node, or write {area: 0.0.0.1} or as",
			"scope link is not available: ospfd (FRR 8.4) crashes when the interface of such a record goes down")
	}
}

// membership checks which keys belong to the group and which to a standalone service.
func (v *validator) membership(s *ServiceSection) {
	if s.Group == "" {
		if v.has(&s.Critical) && !s.Critical {
			v.failAt(v.where(&s.Critical), "remove the key", "critical applies only to members of a group")
		}
		return
	}
	if _, ok := v.file.Groups[s.Group]; !ok && validName.MatchString(s.Group) {
		groups := slices.Sorted(maps.Keys(v.file.Groups))
		hint := didYouMean(s.Group, groups)
		if hint == "" {
			hint = "add " + s.Group + ": {} to groups"
		}
		v.failAt(v.where(&s.Group), hint, "group %q is not defined", s.Group)
	}
	if v.has(&s.Preference) {
		v.failAt(v.where(&s.Preference), "set groups."+s.Group+".preference",
			"a member of a group has no preference of its own")
	}
	if v.has(&s.Priority) {
		v.failAt(v.where(&s.Priority), "set groups."+s.Group+".priority",
			"a member of a group has no priority of its own")
	}
}

func (v *validator) times(s *ServiceSection) {
	if v.has(&s.FailureTimeoutMax) && s.FailureTimeoutMax < s.FailureTimeout {
		v.failAt(v.where(&s.FailureTimeoutMax), "", "failure-timeout-max %s is less than failure-timeout %s",
			s.FailureTimeoutMax, s.FailureTimeout)
	}
	if len(s.Addresses) > 0 && v.has(&s.DeadAfter) && s.DeadAfter != 0 && s.DeadAfter <= tolerance.MinAddressLifetime {
		v.failAt(v.where(&s.DeadAfter), "at least 6s, or 0 to wait for an operator's confirmation",
			"dead-after %s is too short: addresses remain for %s", s.DeadAfter, tolerance.MinAddressLifetime)
	} else if len(s.Addresses) > 0 && s.DeadAfter != 0 && s.DeadAfter < leastDeadAfter {
		v.warnAt(v.where(&s.DeadAfter), fmt.Sprintf("write %s", leastDeadAfter),
			"addresses can remain for almost %s: dead-after %s is raised to that", leastDeadAfter, s.DeadAfter)
		s.DeadAfter = leastDeadAfter
	}
}

func (v *validator) failureMax(s *ServiceSection) time.Duration {
	if v.has(&s.FailureTimeoutMax) {
		return s.FailureTimeoutMax
	}
	return max(s.FailureTimeoutMax, s.FailureTimeout)
}

// release resolves release and dead-after. Strict services, resources and their dependents are released only by a
// verified stop.
func (v *validator) release(name string, s *ServiceSection) (service.Release, time.Duration) {
	verified := s.Release == "verified" || s.Exclusion == "strict" || s.Promotable || s.Release == "" && v.byEngine(s) && !s.isAnycast()
	if why := v.needsResource(name); why != "" {
		verified = true
		if s.Release == "address" {
			v.failAt(v.where(&s.Release), "write verified, or remove the key",
				"release by address is not safe: %s", why)
		}
		if s.OnMediumLoss.Keep != 0 && !v.leased(s) {
			v.failAt(v.where(&s.OnMediumLoss), "write stop, or remove the key",
				"it must stop when the medium is lost: %s", why)
		}
	}
	switch {
	case !verified:
		return service.ReleaseAddress, s.DeadAfter
	case v.has(&s.DeadAfter), v.movesByDNS(s):
		return service.ReleaseVerified, s.DeadAfter
	}
	return service.ReleaseVerified, 0
}

// needsResource returns why the service must not run twice; "" if it may.
func (v *validator) needsResource(name string) string {
	switch r := v.resourceOf(name); r {
	case "":
		return ""
	case name:
		return "a service without addresses is a resource"
	default:
		return "it depends on the resource " + r
	}
}

// resourceOf names the service itself if it is a resource, or one that it depends on.
func (v *validator) resourceOf(name string) string {
	s := v.file.Services[name]
	if r, known := v.resources[name]; known || s == nil {
		return r
	}
	v.resources[name] = "" // breaks cycles, which are reported separately
	if len(s.Addresses) == 0 && !v.partial[&s.Addresses] {
		v.resources[name] = name
	}
	for _, d := range s.DependsOn {
		if v.resources[name] == "" {
			v.resources[name] = v.resourceOf(d)
		}
	}
	return v.resources[name]
}
