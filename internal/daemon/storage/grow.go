package storage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"srr/internal/agent/mirrored"
	"srr/internal/api"
	"srr/internal/lease"
	"srr/internal/mirror"
	"srr/internal/mirror/server"
)

// growTime is how long grow waits after the nodes have answered. Both must fit into the time of an API request.
const growTime = 40 * time.Second

// growMirror has the voters record a larger size, and waits until the primary has followed.
func (st *Storage) growMirror(ctx context.Context, c *api.MirrorChange, spec *mirrored.Spec) (api.Reply, error) {
	data, _ := st.client.Record(st.id(c.Service))
	r, err := mirror.Parse(data)
	before := st.client.State(st.id(c.Service))
	if err == nil && before.Used == 0 {
		err = st.refuseIfInUse(c, true)
	}
	if err != nil {
		return api.Reply{}, err
	}
	g := growth{service: c.Service, spec: spec}
	for _, replica := range r.Copies {
		g.nodes = append(g.nodes, replica.Node)
	}
	answers, failed := st.queryNodes(ctx, g.nodes, server.Request{Service: c.Service, Grow: true})
	if err := g.plan(&r, c.SizeBytes, answers, failed); err != nil {
		return api.Reply{}, err
	}
	ctx, cancel := context.WithTimeout(ctx, growTime)
	defer cancel()
	if before.Used == 0 {
		return g.replyStopped(), st.growStopped(ctx, &g)
	}
	if err := st.client.Change(ctx, st.id(c.Service), mirror.Change{Size: g.size}); err != nil {
		return api.Reply{}, err
	}
	reply := api.Reply{Text: g.recorded(), Pending: true}
	_ = st.client.Wait(ctx, st.id(c.Service), func(s *server.State) (over bool) { // the reply says what is pending
		data, _ := st.client.Record(st.id(c.Service))
		r, err := mirror.Parse(data)
		reply, over = g.reply(s, err != nil || r.Resize)
		return over || s.Growth.Problem != "" && s.Growth.Failures != before.Growth.Failures
	})
	return reply, nil
}

func (st *Storage) growStopped(ctx context.Context, g *growth) error {
	err := st.amend(ctx, g.service, func(k lease.Value) (string, error) {
		r, err := mirror.Parse(mirrorData(k))
		if err == nil {
			err = r.Grow(g.size)
		}
		return r.String(), err
	})
	if errors.Is(err, lease.ErrHeld) {
		return &api.Refusal{Rule: "in-use", Text: "a node is starting the disk, or may still be its primary", Advice: "try again when it runs, on that node"}
	}
	return err
}

// growth is one grow command.
type growth struct {
	service string
	spec    *mirrored.Spec
	nodes   []string // with replicas
	size    int64
}

// plan sets the size from what the nodes have answered, or refuses. Wanted is 0 for the most that fits.
func (g *growth) plan(r *mirror.Record, wanted int64, answers []server.Response, failed []error) error {
	if list := unsupported(g.nodes, answers, failed); list != nil {
		return &api.Refusal{
			Rule: "mirror", Text: "not every node with a replica is known to support growth; nothing was changed", List: list,
			Advice: "start or upgrade SRR on those nodes. For a node that is gone for good: srrctl mirror remove " + g.service + " NODE",
		}
	}
	if _, err := checkDevices(g.service, g.nodes, answers, failed); err != nil {
		return err
	}
	if wanted != 0 && wanted < r.Size {
		return &api.Refusal{
			Rule: "mirror", Text: fmt.Sprintf("%s has %s (%d bytes), and cannot shrink to %s", g.service, api.ByteSize(r.Size), r.Size, api.ByteSize(wanted)),
			Advice: "--size is the new total size, with a unit, such as 200GiB",
		}
	}
	least := wanted - wanted%mirror.BlockSize
	g.size = least
	if wanted == 0 {
		room := slices.MinFunc(answers, func(a, b server.Response) int { return cmp.Compare(a.Room, b.Room) }).Room
		g.size, least = room-room%mirror.BlockSize, r.Size+mirror.BlockSize
		if r.Resize { // The command is repeated for the rest of the last growth.
			least = r.Size
		}
	}
	var small []string
	for i, node := range g.nodes {
		if room := answers[i].Room; room < least {
			small = append(small, fmt.Sprintf("the device of %s has room for %s (%d bytes)", node, api.ByteSize(room), room))
		}
	}
	if small == nil {
		next := *r
		return next.Grow(g.size)
	}
	text := fmt.Sprintf("a device is too small for %s (%d bytes)", api.ByteSize(least), least)
	if wanted == 0 {
		text = fmt.Sprintf("%s has %s, and a device is too small for more", g.service, api.ByteSize(r.Size))
	}
	return &api.Refusal{
		Rule: "mirror", Text: text + "; nothing was changed", List: small,
		Advice: "enlarge the device on those nodes, for example with lvextend, and give the command again. It needs 1 MiB more than the disk",
	}
}

func (g *growth) recorded() string {
	return fmt.Sprintf("the size of %s is recorded as %s", g.service, api.ByteSize(g.size))
}

func (g *growth) replyStopped() api.Reply {
	if g.spec.Mount != "" {
		return api.Reply{Text: g.recorded() + "; the replicas and the file system grow when it starts"}
	}
	return api.Reply{Text: g.recorded() + "; the replicas grow when it starts. Then enlarge what is on the disk"}
}

// reply describes the state of the primary, and reports whether nothing is left to wait for. Resize is as in the record.
func (g *growth) reply(s *server.State, resize bool) (reply api.Reply, over bool) {
	reply.Text = fmt.Sprintf("%s has %s", g.service, api.ByteSize(g.size))
	pending := func(what string) (api.Reply, bool) {
		if s.Growth.Problem != "" {
			reply.Warnings = append(reply.Warnings, s.Growth.Problem)
		}
		reply.Text += ", but " + what + ". SRR keeps trying; give the command again to wait for it"
		reply.Pending = true
		return reply, false
	}
	if s.Growth.Size < g.size {
		reply.Text = g.recorded()
		return pending("the primary does not serve that yet")
	}
	over = true
	for i := range s.Copies {
		if c := &s.Copies[i]; !c.Connected {
			over = over && !c.Good
			reply.Warnings = append(reply.Warnings, fmt.Sprintf("the replica of %s grows when it is connected: srrctl show %s", c.Node, g.service))
		}
	}
	switch {
	case resize && g.spec.Mount != "":
		return pending("its file system has not grown yet")
	case resize:
		return pending("the growth is not complete yet")
	case g.spec.Socket != "":
		reply.Text += "; a client of the socket sees that when it reconnects. Then enlarge what is on the disk"
	case g.spec.Mount == "":
		reply.Text += "; now enlarge what is on " + server.Devices + "/" + g.service
	case s.Growth.Skipped != "":
		reply.Text += fmt.Sprintf("; SRR cannot grow a file system of type %s, so enlarge that at %s yourself", s.Growth.Skipped, g.spec.Mount)
	default:
		reply.Text += ", and its file system at " + g.spec.Mount + " has grown"
	}
	return reply, over
}
