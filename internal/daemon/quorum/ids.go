package quorum

import (
	"cmp"
	"maps"
	"slices"

	"srr/internal/config"
	"srr/internal/fencing/enforcer"
	"srr/internal/lease"
	"srr/internal/lease/driver"
	"srr/internal/node"
	"srr/internal/service"
)

// The core and operators know a service by name; the voters, the lease manager and the enforcer by ID. A name that is
// not configured here, such as an alias, is its own ID.

// serviceName returns the configured service with an ID; the ID if there is none.
func serviceName(c *config.Config, id string) string {
	for i := range c.Services {
		if c.Services[i].ID == id {
			return c.Services[i].Name
		}
	}
	return id
}

// id returns the ID under whose epoch a service runs.
func (k *killList) id(name string) string { return cmp.Or(k.adopted[name], k.ids[name], name) }

// adoptIDs notes the services that the previous srrd has left under an ID which the configuration does not give them.
func (k *killList) adoptIDs(units []enforcer.Unit) {
	for _, u := range units {
		if u.At.Kill == 0 {
			continue // it was released
		}
		stored, was := decodeLease(u.Text), map[string]string{}
		for id := range stored.Epochs {
			was[id] = id
		}
		for _, id := range stored.IDs {
			delete(was, id)
		}
		maps.Copy(was, stored.IDs)
		for name, id := range was {
			if _, held := stored.Epochs[k.id(name)]; held {
				continue
			}
			if unit := k.unitOf[k.id(name)]; unit != "" && k.unitOf[id] == "" {
				k.unitOf[id] = unit
			}
			k.adopted[name] = id
		}
	}
}

// idsIn returns the IDs of a lease that differ from the names of their services, by name.
func (k *killList) idsIn(epochs map[string]uint64) map[string]string {
	var ids map[string]string
	for _, names := range []map[string]string{k.renamed, k.adopted} {
		for name := range names {
			if _, held := epochs[k.id(name)]; held {
				if ids == nil {
					ids = map[string]string{}
				}
				ids[name] = k.id(name)
			}
		}
	}
	return ids
}

// epochsByName translates the epochs of a lease for the core.
func (k *killList) epochsByName(byID map[string]uint64) map[string]uint64 {
	if len(byID) == 0 || len(k.renamed)+len(k.adopted) == 0 {
		return byID
	}
	byName := maps.Clone(byID)
	maps.DeleteFunc(byName, func(name string, _ uint64) bool { return k.id(name) != name })
	for name, id := range k.idsIn(byID) {
		byName[name] = byID[id]
	}
	return byName
}

// wantsByID translates the core's wants. Two claims of one node on an ID would supersede each other, so an ID stays
// with the unit that is configured with it:
//
//   - An alias with the ID of another unit is left out. The core then does not start the unit that has the alias.
//   - An orphan with the ID of a configured service keeps the lease of that service's unit, which is then occupied.
func (k *killList) wantsByID(wanted map[service.Unit]node.WantLease, fast map[string]bool) (wants map[string]lease.Want, occupied map[string]bool) {
	wants, occupied = driver.Wants(wanted, fast), map[string]bool{}
	if len(k.renamed)+len(k.adopted) == 0 && !hasOrphans(wanted) {
		return wants, occupied
	}
	ids, named := map[string][]string{}, map[string]bool{}
	for u, w := range wanted {
		unit := u.String()
		for _, name := range w.Services {
			named[name] = true
			switch id, owner := k.id(name), k.unitOf[k.id(name)]; {
			case k.ids[name] != "":
				ids[unit] = append(ids[unit], id, k.ids[name])
			case owner != "" && slices.Contains(w.Orphans, name):
				ids[owner], occupied[owner] = append(ids[owner], id), true
			case owner == "" || owner == unit:
				ids[unit] = append(ids[unit], id)
			}
		}
	}
	maps.DeleteFunc(k.adopted, func(name, _ string) bool { return !named[name] })
	maps.DeleteFunc(wants, func(unit string, _ lease.Want) bool { return ids[unit] == nil })
	for unit, list := range ids {
		w, asked := wants[unit]
		slices.Sort(list)
		w.Services, w.NoReacquire = slices.Compact(list), w.NoReacquire || !asked
		wants[unit] = w
	}
	return wants, occupied
}

func hasOrphans(wanted map[service.Unit]node.WantLease) bool {
	for _, w := range wanted {
		if len(w.Orphans) > 0 {
			return true
		}
	}
	return false
}
