package quorum

import (
	"cmp"
	"encoding/json"
	"net/netip"
	"slices"

	"srr/internal/base/cgroup"
	"srr/internal/config"
	"srr/internal/fencing/enforcer"
	"srr/internal/lease"
	"srr/internal/lease/driver"
	"srr/internal/service"
)

// killList has the addresses, systemd units and control groups that the enforcer removes when the lease of a
// strict unit expires. Units are named by service.Unit.String.
type killList struct {
	strict []service.Unit
	units  map[string]enforcer.Unit // as configured
	unitOf map[string]string        // by service ID
	ids    map[string]string        // by name, for all configured services
	// adopted has, by name, the ID under which the previous srrd left a service, if the configuration has another
	// one or none. An entry lasts while the core wants that lease.
	adopted map[string]string
	renamed map[string]string // the entries of ids that differ from the name
	// left is what was enforced under an earlier configuration, and may still run.
	left map[string]enforcer.Unit
	// owned are the resources of all configured services, strict or not. None of them is an orphan.
	owned map[string]bool
	// members are, for each configured systemd unit, the units that hold its processes, as its agent reports them.
	members map[string][]string
}

func newKillList(services []config.Service, groups *cgroup.Root) *killList {
	k := &killList{
		units: map[string]enforcer.Unit{}, unitOf: map[string]string{}, left: map[string]enforcer.Unit{},
		owned: map[string]bool{}, members: map[string][]string{},
		ids: map[string]string{}, adopted: map[string]string{}, renamed: map[string]string{},
	}
	strict := config.StrictUnits(services)
	for i := range services {
		s := &services[i]
		one := enforcer.Unit{Addresses: s.Addresses}
		if s.Agent.Unit != "" {
			one.Systemd = []string{s.Agent.Unit}
		}
		if s.Agent.Traits().Groups {
			one.Groups = []string{groups.Group(s.Name).Dir()}
		}
		k.own(&one)
		id := cmp.Or(s.ID, s.Name)
		k.ids[s.Name] = id
		if id != s.Name {
			k.renamed[s.Name] = id
		}
		if strict[s.Unit()] {
			name := s.Unit().String()
			if _, isListed := k.units[name]; !isListed {
				k.strict = append(k.strict, s.Unit())
			}
			k.units[name], k.unitOf[id] = union(k.units[name], one), name
		}
	}
	return k
}

func (k *killList) own(u *enforcer.Unit) {
	for _, a := range u.Addresses {
		k.owned[a.String()] = true
	}
	for _, name := range slices.Concat(u.Systemd, u.Groups) {
		k.owned[name] = true
	}
}

// union returns a with the resources of both.
func union(a, b enforcer.Unit) enforcer.Unit {
	a.Addresses, a.Systemd, a.Groups = slices.Concat(a.Addresses, b.Addresses), slices.Concat(a.Systemd, b.Systemd), slices.Concat(a.Groups, b.Groups)
	return a
}

// orphans are the resources that a unit had under an earlier configuration, and that no service has now.
func (k *killList) orphans(name string) enforcer.Unit {
	old := k.left[name]
	return enforcer.Unit{
		Addresses: slices.DeleteFunc(slices.Clone(old.Addresses), func(a netip.Addr) bool { return k.owned[a.String()] }),
		Systemd:   slices.DeleteFunc(slices.Clone(old.Systemd), func(name string) bool { return k.owned[name] }),
		Groups:    slices.DeleteFunc(slices.Clone(old.Groups), func(dir string) bool { return k.owned[dir] }),
	}
}

// unit returns the enforcer's entry for a lease.
func (k *killList) unit(name string, e driver.Enforced) enforcer.Unit {
	u := union(k.units[name], k.orphans(name))
	for _, unit := range k.units[name].Systemd {
		u.Systemd = append(u.Systemd, k.members[unit]...)
	}
	slices.Sort(u.Systemd)
	u.Systemd = slices.Compact(u.Systemd)
	u.Name, u.At, u.Text = name, e.At, encodeLease(storedLease{e.Epochs, k.idsIn(e.Epochs)})
	return u
}

// covers reports whether a systemd unit belongs to a strict service, or to the group of one.
func (k *killList) covers(unit string) bool {
	for _, u := range k.units {
		if slices.Contains(u.Systemd, unit) {
			return true
		}
	}
	return false
}

// inherit keeps the resources that are enforced under the previous configuration.
func (k *killList) inherit(previous *killList, enforced map[string]driver.Enforced) {
	k.adopted = previous.adopted
	for name, e := range enforced {
		k.left[name] = previous.unit(name, e)
	}
	for unit, members := range previous.members {
		if k.owned[unit] {
			k.members[unit] = members
		}
	}
}

// regrouped sorts the leases of the previous srrd into the configured units, so that a service that has changed
// its group keeps its lease. A service that is no longer configured as strict stays in its former unit.
func (k *killList) regrouped(units []enforcer.Unit) (all []enforcer.Unit) {
	next, epochs := map[string]enforcer.Unit{}, map[string]map[string]uint64{}
	for _, u := range units {
		if u.At.Kill == 0 {
			continue // it was released
		}
		held := decodeEpochs(u.Text)
		if len(held) == 0 {
			next[u.Name] = merge(u, next[u.Name])
			continue
		}
		names := map[string]bool{}
		for member, epoch := range held {
			name := cmp.Or(k.unitOf[member], u.Name)
			if epochs[name] == nil {
				epochs[name] = map[string]uint64{}
			}
			names[name], epochs[name][member] = true, max(epochs[name][member], epoch)
		}
		for name := range names {
			next[name] = merge(u, next[name])
		}
	}
	for name, u := range next {
		u.Name, u.Text = name, encodeLease(storedLease{Epochs: epochs[name]})
		all = append(all, u)
	}
	return all
}

// merge is the union of two units, with the earlier of their deadlines. The second one may be zero.
func merge(a, b enforcer.Unit) enforcer.Unit {
	if b.At.Kill != 0 {
		a.At = lease.Deadlines{Stop: min(a.At.Stop, b.At.Stop), Kill: min(a.At.Kill, b.At.Kill), Reset: min(a.At.Reset, b.At.Reset), End: min(a.At.End, b.At.End)}
	}
	a.Done = max(a.Done, b.Done)
	return union(a, b)
}

// storedLease is the JSON in enforcer.Unit.Text, which the next srrd reads. Its field names are a wire format.
type storedLease struct {
	Epochs map[string]uint64 // by service ID
	IDs    map[string]string `json:",omitempty"` // by name, where they differ
}

func encodeLease(s storedLease) string {
	text, _ := json.Marshal(s) // cannot fail
	return string(text)
}

// decodeLease returns the zero value for a text that is not valid.
func decodeLease(text string) (s storedLease) {
	if json.Unmarshal([]byte(text), &s) != nil {
		return storedLease{}
	}
	return s
}

func decodeEpochs(text string) map[string]uint64 { return decodeLease(text).Epochs }
