package disk

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"srr/internal/api"
	"srr/lab"
	"srr/lab/cluster"
	"srr/lab/guest"
	"srr/lab/poll"
)

// The services of the bed: a mirrored disk, and a web server that keeps its pages on it.
const (
	group  = "web"
	disk   = "disk"
	server = "apache"
)

// serverAddr is where the web server is, wherever it runs.
var serverAddr = lab.ServiceAddr(0)

var polling = poll.Policy{Interval: 200 * time.Millisecond}

// dataSize is the default size of a replica, including its header.
const dataSize = 64 << 20

// nodes are the voters. In most tests each has a replica.
var nodes = []string{"n1", "n2", "n3"}

// bed is a cluster with a replica on each node: on a device in a guest, or in a file on other hosts. Only guests have a
// kernel that can mount the disk.
type bed struct {
	*cluster.Cluster
	lab    *lab.Lab
	size   int64 // of a replica
	guests map[string]*guest.Guest
	writer *Writer
}

// bedOptions configure the guests and their services.
type bedOptions struct {
	guest.Options
	srrd  string        // for nodes that are not guests
	fast  bool          // takeover: fast
	lease time.Duration // 0: the default

	tolerance time.Duration
}

// newBed boots the guests, makes the disk with an empty file system, and begins to write.
func newBed(ctx context.Context, l *lab.Lab, o bedOptions) (b *bed, err error) {
	pki, err := cluster.Certify(l, nodes...)
	if err != nil {
		return nil, err
	}
	if o.Data == 0 {
		o.Data = dataSize
	}
	b = &bed{lab: l, size: o.Data}
	c := cluster.Config{Binary: o.srrd, Restart: time.Second, PKI: pki, Quorum: cluster.ThreeVoters, Tolerance: o.tolerance}
	if o.lease != 0 {
		c.Quorum = fmt.Sprintf("%s, lease: %v}", strings.TrimSuffix(c.Quorum, "}"), o.lease)
	}
	for _, name := range nodes {
		more, err := b.services(name, o.fast)
		if err != nil {
			return nil, err
		}
		c.Groups = append(c.Groups, cluster.Group{Name: group, On: cluster.Equal(name)})
		c.Services = append(c.Services, more...)
	}
	b.Cluster, err = cluster.Start(l, c)
	if err != nil {
		return nil, err
	}
	b.guests, err = guest.Install(ctx, l, o.Options)
	if err != nil {
		return nil, err
	}
	if err := errors.Join(b.power(ctx, true, slices.Collect(maps.Keys(b.guests))...), l.WaitReady(ctx), b.create(ctx)); err != nil {
		return nil, err
	}
	b.writer = StartWriter(l, serverAddr)
	return b, b.writer.More(ctx, 1)
}

// services of a node.
func (b *bed) services(name string, fast bool) ([]cluster.Service, error) {
	n, err := b.lab.Topology().Node(name)
	if err != nil {
		return nil, err
	}
	member, on := "group: "+group, cluster.Equal(name)
	mirror := "mirror: {device: %s, mount: /srv/web}"
	if fast {
		mirror = "mirror: {device: %s, mount: /srv/web, takeover: fast}"
	}
	if n.Kind != lab.Guest {
		copied := cluster.Service{Name: disk, On: on, Settings: []string{member, fmt.Sprintf(mirror, b.file(name))}}
		return []cluster.Service{copied}, makeFile(b.file(name), b.size)
	}
	return []cluster.Service{
		{Name: disk, On: on, Settings: []string{member, fmt.Sprintf(mirror, "/dev/vdb")}},
		{Name: server, On: on, Settings: []string{
			member, "depends-on: [disk]", fmt.Sprintf("addresses: [%s]", serverAddr), "run: [/usr/sbin/apache2, -DFOREGROUND]",
			"check: {tcp: 80, interval: 5s, timeout: 4s}",
		}},
	}, nil
}

// file holds the replica of a node that is not a guest.
func (b *bed) file(name string) string { return b.lab.Path(name, "copy") }

func makeFile(name string, size int64) error {
	f, err := os.Create(name)
	if err != nil {
		return err
	}
	return errors.Join(f.Truncate(size), f.Close())
}

// power switches nodes on or off, all at once.
func (b *bed) power(ctx context.Context, on bool, names ...string) error {
	var all errgroup.Group
	for _, name := range names {
		all.Go(func() error {
			switch g := b.guests[name]; {
			case g != nil && on:
				return g.PowerOn(ctx)
			case g != nil:
				return g.PowerOff()
			case on:
				return b.lab.PowerOn(name)
			}
			return b.lab.PowerOff(name)
		})
	}
	return all.Wait()
}

// make creates the mirror with the given number of replicas, as soon as the voters have found each other.
func (b *bed) make(ctx context.Context, copies int) error {
	c := b.Client(nodes[0])
	defer c.Close()
	err := polling.Wait(ctx, "the mirror to be created", func() error {
		if err := b.awaitKnown(ctx, copies); err != nil {
			return err
		}
		_, err := c.ChangeMirror(ctx, api.MirrorChange{Service: disk, Do: api.MirrorCreate, Node: nodes[0], Make: "ext4"})
		return err
	})
	if err != nil {
		return err
	}
	return b.WaitOn(ctx, disk, nodes[0])
}

// create makes the mirror, and lets the web server write.
func (b *bed) create(ctx context.Context) error {
	err := b.make(ctx, len(nodes))
	if err != nil {
		return err
	}
	if _, err = b.guests[nodes[0]].Run(ctx, "chown", "www-data", "/srv/web"); err != nil {
		return err
	}
	for _, name := range nodes {
		if b.guests[name] == nil {
			other := b.Client(name)
			_, err = other.Do(ctx, api.Request{Verb: api.Deactivate, Service: disk})
			other.Close()
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// awaitKnown waits until the first node knows that all nodes have the disk configured: an unknown node would get no
// replica.
func (b *bed) awaitKnown(ctx context.Context, copies int) error {
	s, err := b.Snapshot(ctx, nodes[0])
	if err != nil {
		return err
	}
	svc, err := s.FindService(disk)
	if err == nil && len(svc.Instances) < copies {
		err = fmt.Errorf("%d of %d nodes are known to have the disk", len(svc.Instances), copies)
	}
	return err
}

// awaitInSync waits until the primary reports the given number of good replicas.
func (b *bed) awaitInSync(ctx context.Context, copies int) error {
	return polling.Wait(ctx, "all copies to be good", func() error {
		for _, host := range b.Live() {
			s, err := b.Snapshot(ctx, host)
			if err != nil {
				continue
			}
			if svc, err := s.FindService(disk); err == nil && svc.Mirror != nil && svc.Mirror.Holder && svc.Mirror.Good() == copies {
				return nil
			}
		}
		return errors.New("no node says that they are")
	})
}
