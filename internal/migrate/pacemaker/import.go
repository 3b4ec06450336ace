// Package pacemaker translates the CIB of a Pacemaker cluster, with its corosync.conf and DRBD's configuration, into the
// definitions of a shared cluster.
//
// Groups and mandatory colocations join resources into units. A unit becomes one group or service, or is refused as a
// whole. Whatever does not keep its meaning gets a note, and what the importer does not know is never skipped: see
// understood.
//
// Errors and notes name elements and attributes. They never quote the value of a parameter, which may be a password.
package pacemaker

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"srr/internal/migrate"
)

// Options of Import.
type Options struct {
	Cluster string // default: the name in the files
	Sources []Source
	Peers   []string // NAME=ADDRESS[+ADDRESS…]; they override corosync.conf
}

// Result is an import that is not written yet.
type Result struct {
	Files []migrate.File // none if everything is refused
	Notes []migrate.Note

	cluster *cluster
}

// cluster is the state of one import.
type cluster struct {
	inputs
	migrate.Notes
	work int

	name                                            string
	nodes                                           []*node
	properties, resourceDefaults, operationDefaults values

	resources  map[string]*resource
	templates  map[string]*element
	tagged     map[string][]*resource // by tag or template
	primitives []*resource
	pings      []*resource
	units      []*unit
	apart      []colocation           // mandatory anti-colocations
	attracted  []colocation           // optional colocations of two groups
	evacuating []*resource            // the clones whose failure moves everything off their node
	adopted    map[*element]*resource // by DRBD resource

	names      migrate.Namer
	fenceFiles migrate.Namer
	fencing    []fenceEntry
}

// spend counts work that a small file can multiply, and reports whether it is within the limit.
func (c *cluster) spend(work int) bool {
	c.work += work
	return !c.exhausted()
}

func (c *cluster) exhausted() bool { return c.work > maxWork }

func (c *cluster) imported() []*unit {
	return slices.DeleteFunc(slices.Clone(c.units), func(u *unit) bool { return !u.imported() })
}

// Import translates the files of one cluster. An input error with a known location is an *migrate.Error.
func Import(ctx context.Context, o Options) (*Result, error) {
	if o.Cluster != "" && !migrate.ValidName.MatchString(o.Cluster) {
		return nil, fmt.Errorf("--cluster %q: %s", o.Cluster, migrate.NameRule)
	}
	in, err := parseSources(o.Sources)
	if err != nil {
		return nil, err
	}
	c := &cluster{
		inputs: in, resources: map[string]*resource{}, templates: map[string]*element{}, tagged: map[string][]*resource{},
		adopted: map[*element]*resource{}, names: migrate.Namer{"settings": true}, fenceFiles: migrate.Namer{},
	}
	if err := c.read(o); err != nil {
		return nil, err
	}
	c.readFencing()
	c.plan()
	if c.exhausted() {
		return nil, c.configuration.Errorf("the references, sets and patterns expand to too many combinations; import a part of the resources at a time")
	}
	if err := c.validate(ctx); err != nil {
		return nil, err
	}
	c.noteCorosync()
	c.noteUnusedDRBD()
	c.noteDifferences()
	for _, u := range c.units {
		c.Notes = append(c.Notes, u.report()...)
	}
	notes := c.Sorted()
	return &Result{Files: c.files(notes), Notes: notes, cluster: c}, nil
}

func (c *cluster) read(o Options) error {
	if err := c.resolveReferences(); err != nil {
		return err
	}
	if err := c.readSettings(); err != nil {
		return err
	}
	c.name = cmp.Or(o.Cluster, migrate.AsName(c.corosync.child("totem").attr("cluster_name")), migrate.AsName(c.properties.text("cluster-name")), "cluster")
	if err := c.readNodes(o.Peers); err != nil {
		return err
	}
	if err := c.readResources(); err != nil {
		return err
	}
	c.pings = slices.DeleteFunc(slices.Clone(c.primitives), func(r *resource) bool { return !r.isPing() || r.disabled() })
	c.readConstraints()
	c.units = slices.DeleteFunc(c.units, func(u *unit) bool { return len(u.tops) == 0 })
	return nil
}

// plan decides what becomes of each unit.
func (c *cluster) plan() {
	c.markStopped()
	var placed []*unit
	for _, u := range c.units {
		for _, r := range u.members() {
			r.checkAgent()
			r.checkMeta()
		}
		if len(u.members()) > 0 {
			c.selectNodes(u)
			placed = append(placed, u)
		} else if !u.refused() && !u.tops[0].onlyFenceDevices() {
			c.Add(migrate.Ignored, u.tops[0].Place, "%s is empty", u.tops[0].label())
		}
	}
	for _, u := range placed {
		u.followClones()
		if u.tops[0].cloned() {
			c.leaveClone(u)
		}
	}
	c.keepApart()
	c.refuseLostFailovers()
	c.findEvacuating()
	c.refuseUsersOfClones()
	for _, u := range placed {
		if !u.tops[0].cloned() && !u.refused() && !c.exhausted() {
			c.translate(u)
		}
	}
}
