package storage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"srr/internal/api"
	"srr/internal/lease"
	"srr/internal/mirror"
	"srr/internal/mirror/server"
)

// fillMirror carries out a step of a creation whose data srrctl copies to the device. The mirror has no record until the
// last one.
func (st *Storage) fillMirror(ctx context.Context, c *mirrorJob) (api.Reply, error) {
	if c.spec.Metadata != "" {
		return api.Reply{}, &api.Refusal{
			Rule: "mirror", Text: "--fill is not for a mirror with external metadata",
			Advice: "remove mirror.metadata; or put the data on " + c.spec.Device + ", and run srrctl mirror adopt " + c.Service,
		}
	}
	current, err := st.read(ctx, st.id(c.Service))
	if err != nil {
		return api.Reply{}, notReady(err)
	}
	reply := api.Reply{Text: "the mirror is created, with replicas on " + strings.Join(c.nodes, ", ")}
	if r, err := mirror.Parse(current.Data); err == nil && c.Fill.ID != "" && r.Adopted == c.Fill.ID {
		return reply, nil // a repetition after a lost response
	}
	if err := st.refuseIfInUse(c.MirrorChange, false); err != nil {
		return api.Reply{}, err
	}
	create, err := st.mirrorCreation(c)
	if err != nil {
		return api.Reply{}, err
	}
	record, err := create(current)
	if err != nil {
		return api.Reply{}, err
	}
	reply.Warnings, err = st.checkFillNodes(ctx, c)
	if err != nil {
		return api.Reply{}, err
	}
	switch c.Fill.Step {
	case api.FillStepPlan:
		r, _ := mirror.Parse(record) // it was just encoded
		reply.Text = c.consequences() + "the copy goes to " + c.spec.Device
		reply.Fill = &api.FillPlan{
			ID: newID(), Boot: server.BootID(), Device: c.spec.Device, SizeBytes: r.Size,
			Mount: c.spec.Mount, MkfsOptions: c.spec.MkfsOptions,
		}
	case api.FillStepErase:
		reply.Text = "the voters have no record of " + c.Service
		err = st.amendUnused(ctx, c.Service, func(k lease.Value) (string, error) {
			_, err := create(k)
			return "", err
		})
	case api.FillStepCreate:
		if err = st.amendUnused(ctx, c.Service, create); err == nil {
			st.awaitShown(ctx, c.Service, c.shown.Made)
		}
	}
	if errors.Is(err, lease.ErrNoQuorum) {
		err = notReady(err)
	}
	return reply, err
}

func notReady(err error) error {
	return &api.Refusal{
		Rule: "mirror", Text: err.Error(), Advice: "see srrctl status, and give the command again", Transient: true,
	}
}

// checkFillNodes refuses if a standby could not use the copy. After the copy, a node that fails gets its replica later.
func (st *Storage) checkFillNodes(ctx context.Context, c *mirrorJob) (warnings []string, err error) {
	if c.Fill.Step == api.FillStepCreate {
		return nil, nil
	}
	var list []string
	answers, failed := st.queryDevices(ctx, c.nodes, server.Request{Service: c.Service, Owners: &c.Fill.Owners})
	for i, node := range c.nodes {
		switch a := answers[i]; {
		case failed[i] != nil:
			return nil, notReady(fmt.Errorf("the mirror process of %s could not be asked: %w", node, failed[i]))
		case a.Owners == nil && node == c.Node:
			return nil, &api.Refusal{
				Rule: "mirror", Text: "the mirror process of " + node + " is of an older version",
				Advice: "move the other mirrored disks off this node, so that the process is replaced",
			}
		case a.Owners == nil:
			warnings = append(warnings, node+" runs an older version, so its user and group IDs were not compared")
		case node != c.Node:
			list = append(list, differentIDs(node, "user", c.Fill.Owners.Users, a.Owners.Users)...)
			list = append(list, differentIDs(node, "group", c.Fill.Owners.Groups, a.Owners.Groups)...)
			if a.Unfit != "" {
				list = append(list, "on "+node+", "+a.Unfit+". If it has the current data, give the command on "+node+" instead")
			}
		}
	}
	if list != nil {
		return nil, &api.Refusal{
			Rule: "mirror", Text: "a standby could not use the data; nothing was changed", List: list,
			Advice: "fix that, and give the command again",
		}
	}
	return warnings, nil
}

// differentIDs compares the IDs of one kind, user or group, with those of a node.
func differentIDs(node, kind string, here, there map[string]uint32) (list []string) {
	for _, name := range slices.Sorted(maps.Keys(here)) {
		owner := fmt.Sprintf("the %s %s has the ID %d in the files", kind, name, here[name])
		switch id, exists := there[name]; {
		case !exists:
			list = append(list, fmt.Sprintf("%s, and is missing on %s: create it there with %sadd", owner, node, kind))
		case id != here[name]:
			list = append(list, fmt.Sprintf("%s, and %d on %s: change it there with %smod", owner, id, node, kind))
		}
	}
	return list
}

// warnOfFiles names the nodes whose mount point has files, which may be the data that a new, empty disk was meant for.
func (st *Storage) warnOfFiles(ctx context.Context, c *mirrorJob) []string {
	if c.spec.Mount == "" || c.spec.Metadata != "" {
		return nil
	}
	answers, _ := st.queryNodes(ctx, c.nodes, server.Request{Service: c.Service, Owners: &api.Owners{}}) // checkDevices reports failures
	return c.describeFiles(answers)
}

// describeFiles skips a response without Owners: an older version has examined its device instead.
func (c *mirrorJob) describeFiles(answers []server.Response) (warnings []string) {
	for i, node := range c.nodes {
		if answers[i].Owners != nil && answers[i].Unfit != "" {
			warnings = append(warnings, fmt.Sprintf("the new disk is empty, but the mount point on %s has files. To use them: "+
				"srrctl stop %s, and on %[1]s: srrctl mirror create %[2]s --%[3]s --fill %[4]s --overwrite, and srrctl run %[2]s",
				node, c.Service, cmp.Or(c.Make, "ext4"), c.spec.Mount))
		}
	}
	return warnings
}
