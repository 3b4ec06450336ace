package journey

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"srr/internal/api"
	"srr/lab/manual"
	"srr/lab/poll"
)

// The mirrors of a storm: the tutorial's with ext4, and one with XFS for a tablespace.
const (
	ext4Mirror, ext4Device, ext4Mount = "pgdisk", "/dev/vdb", "/var/lib/postgresql"
	xfsMirror, xfsDevice, xfsMount    = "pgspace", "/dev/vdc1", "/srv/pgspace"

	// The partition begins with little more than mkfs.xfs accepts, and later grows to the size of its disk.
	xfsSize, xfsDiskSize = 320 << 20, 384 << 20
)

var mirrors = []string{ext4Mirror, xfsMirror}

const (
	psql        = "cd /; runuser -u postgres -- /usr/lib/postgresql/15/bin/psql -v ON_ERROR_STOP=1"
	pgChecksums = "runuser -u postgres -- /usr/lib/postgresql/15/bin/pg_checksums"
)

// storm is the cluster of the PostgreSQL tutorial under random faults.
type storm struct {
	*postgres
	rand *rand.Rand
	// primary is where PostgreSQL ran before the current fault.
	primary, standby string
}

// Faults builds the cluster of the PostgreSQL tutorial with data checksums and a second mirror, and injects count
// faults while a client writes. Beyond the checks of [Postgres], it fails if a verification finds a difference, or a
// replica has a damaged file system or page at the end.
func Faults(ctx context.Context, o Options, count int) error {
	if count < 1 {
		return fmt.Errorf("inject %d faults: want at least one", count)
	}
	s := &storm{postgres: new(postgres), rand: rand.New(rand.NewPCG(o.Seed, 0))}
	sections, err := stormSections(o.Page)
	if err == nil {
		err = errors.Join(setTolerance(sections, guestTolerance), o.setTakeover(sections))
	}
	if err != nil {
		return err
	}
	s.site, err = newSite(ctx, o, topology("faults", servers, witnesses))
	if err != nil {
		return err
	}
	s.tolerance = guestTolerance
	s.disks, s.inspect = append(s.disks, xfsDiskSize), s.inspectReplicas
	return s.conclude(ctx, func(ctx context.Context) error { return s.run(ctx, sections, schedule(s.rand, count)) })
}

func (s *storm) run(ctx context.Context, sections []manual.Section, faults []fault) error {
	if err := s.follow(ctx, sections, s.hooks()); err != nil {
		return err
	}
	for i, f := range faults {
		title := fmt.Sprintf("Fault %d, primary %s: %s", i+1, s.primary, f.name)
		inject := func(ctx context.Context) error { return f.inject(s, ctx) }
		if err := s.phase(ctx, title, inject, s.findPrimary); err != nil {
			return fmt.Errorf("seed %d: %w", s.Seed, err)
		}
	}
	return s.phase(ctx, "Verify both mirrors", s.redundant, s.verified, func(ctx context.Context) error {
		return s.on(s.primary, "for m in "+strings.Join(mirrors, " ")+"; do srrctl mirror verify $m --wait; done")(ctx)
	}, s.verified)
}

func (s *storm) hooks() map[string]hook {
	return map[string]hook{
		"Stop PostgreSQL": {after: func(ctx context.Context) error {
			return inOrder(ctx, s.on("db1", "cd /; "+pgChecksums+" --enable "+ext4Mount+"/15/main"), s.observe)
		}},
		"Define the group": {
			before: s.onServers(fmt.Sprintf("echo ,%dKiB | sfdisk -q /dev/vdc; udevadm settle", xfsSize>>10)),
			after:  s.retryScript("db1", "srrctl mirror create "+xfsMirror+" --xfs"),
		},
		lastSetup: {after: s.startLoad},
	}
}

// stormSections is the setup of the tutorial with the second mirror in its configuration. The first depends on the
// second, and so PostgreSQL does. A reload would refuse this change.
func stormSections(page string) ([]manual.Section, error) {
	sections, err := setupSections(page, new(storm).hooks())
	if err != nil {
		return nil, err
	}
	const first = ext4Mount + "}\n"
	second := fmt.Sprintf("    depends-on: [%s]\n  %[1]s: {group: pg, nodes: [db1, db2], mirror: {device: %s, mount: %s}}\n",
		xfsMirror, xfsDevice, xfsMount)
	for _, section := range sections {
		for i, step := range section.Steps {
			if step.Action == manual.Write && strings.Contains(step.Text, first) {
				section.Steps[i].Text = strings.Replace(step.Text, first, first+second, 1)
				return sections, nil
			}
		}
	}
	return nil, fmt.Errorf("%s writes no configuration with the mirror: restore it, or change the journey", page)
}

// startLoad moves half of the rows to XFS, and starts the clients.
func (s *storm) startLoad(ctx context.Context) error {
	script := fmt.Sprintf(`install -d -o postgres -g postgres %s/data
%s <<END
create tablespace xfs location '%[1]s/data';
alter table orders rename to whole;
create table orders (like whole including all) partition by hash (id);
create table on_ext4 partition of orders for values with (modulus 2, remainder 0);
create table on_xfs partition of orders for values with (modulus 2, remainder 1) tablespace xfs;
insert into orders select * from whole;
drop table whole;
grant all on orders to shop;
grant pg_checkpoint to shop;
END
sync`, xfsMount, psql)
	if err := s.on("db1", script)(ctx); err != nil {
		return err
	}
	s.start(s.writer.run)
	s.start(s.rewrite)
	return s.findPrimary(ctx)
}

// rewrite keeps rewriting the existing rows, and forces checkpoints. Without those the tablespace would hardly be
// written to, and recovery would restore a lost page from the WAL.
func (s *storm) rewrite(ctx context.Context) {
	for n := 0; ctx.Err() == nil; _ = poll.Sleep(ctx, time.Second) {
		_ = s.writer.inSession(ctx, func(c *session) (err error) {
			for ; err == nil; _ = poll.Sleep(ctx, 2*time.Second) {
				n++
				_, err = c.query(fmt.Sprintf("update orders set note = note where id <= %d and id %% 50 = %d; checkpoint", existingRows, n%50))
			}
			return err
		})
	}
}

// findPrimary waits until the client commits. The next fault thus may hit a cluster that is still recovering.
func (s *storm) findPrimary(ctx context.Context) error {
	if err := s.writer.more(ctx, 10); err != nil {
		return err
	}
	since := s.observer.now()
	return poll.Until(ctx, 100*time.Millisecond, func() error {
		h := s.observer.history()
		for _, run := range h {
			if run.Last > since {
				s.primary, s.standby = run.Node, servers[1-slices.Index(servers, run.Node)]
				return nil
			}
		}
		return fmt.Errorf("PostgreSQL runs on no server: %s", h)
	})
}

// mirrors are as the primary reports them.
func (s *storm) mirrors(ctx context.Context) (all []*api.Mirror, err error) {
	out, err := s.hosts[s.primary].RunWith(ctx, nil, "sh", "-c", "srrctl status --output json || true")
	if err != nil {
		return nil, err
	}
	var status struct{ Snapshot api.Snapshot }
	if err := json.Unmarshal([]byte(out), &status); err != nil {
		return nil, fmt.Errorf("read the status of %s: %w", s.primary, err)
	}
	for _, name := range mirrors {
		service, err := status.Snapshot.FindService(name)
		if err != nil {
			return nil, err
		}
		if service.Mirror == nil || !service.Mirror.Holder {
			return nil, fmt.Errorf("%s is not the primary of %s", s.primary, name)
		}
		all = append(all, service.Mirror)
	}
	return all, nil
}

// awaitMirrors returns the mirrors once a condition holds for them. It follows a failover.
func (s *storm) awaitMirrors(ctx context.Context, what string, holds func([]*api.Mirror) bool) (all []*api.Mirror, err error) {
	err = poll.Until(ctx, 200*time.Millisecond, func() (err error) {
		if all, err = s.mirrors(ctx); err != nil {
			return errors.Join(err, s.findPrimary(ctx))
		}
		if !holds(all) {
			state, _ := json.Marshal(all)
			return fmt.Errorf("wait for %s: %s", what, state)
		}
		return nil
	})
	return all, err
}

func degraded(m *api.Mirror) bool  { return m.Good() < len(servers) }
func verifying(m *api.Mirror) bool { return m.Verification.Active() }

func none(is func(*api.Mirror) bool) func([]*api.Mirror) bool {
	return func(all []*api.Mirror) bool { return !slices.ContainsFunc(all, is) }
}

// redundant waits until all replicas are good.
func (s *storm) redundant(ctx context.Context) error {
	_, err := s.awaitMirrors(ctx, "the end of all resyncs", none(degraded))
	return err
}

// verified waits for running verifications. It fails if the last one of a mirror has found anything.
func (s *storm) verified(ctx context.Context) error {
	all, err := s.awaitMirrors(ctx, "the end of all verifications", none(verifying))
	for i, m := range all {
		if v := m.Verification; v != nil && v.DifferingBytes+v.RepairedBytes > 0 {
			err = errors.Join(err, fmt.Errorf("verification of %s: %s: %v", mirrors[i], v.Words(), v.Ranges))
		}
	}
	return err
}

// inspectReplicas stops the group, and checks the replicas of both servers directly, without SRR.
func (s *storm) inspectReplicas(ctx context.Context) error {
	script := fmt.Sprintf(`cd /
ext4=$(srrd expose-replica %s) xfs=$(srrd expose-replica %s)
e2fsck -fn $ext4
xfs_repair -n $xfs
unshare --mount sh -ec "mount -o ro $ext4 %s; mount -o ro $xfs %s; %s --check %[3]s/15/main"
cat $ext4 $xfs | cksum >/root/cksum`, ext4Device, xfsDevice, ext4Mount, xfsMount, pgChecksums)
	err := inOrder(ctx, s.redundant, s.on(s.primary, "srrctl stop pg"), s.retryScript(s.primary, "! findmnt "+xfsMount), s.onServers(script))
	if err != nil {
		return err
	}
	one, err := s.shell(ctx, s.primary, "cat cksum")
	if err != nil {
		return err
	}
	other, err := s.shell(ctx, s.standby, "cat cksum")
	if err == nil && one != other {
		err = fmt.Errorf("the replicas differ: cksum prints %q on %s, and %q on %s", one, s.primary, other, s.standby)
	}
	return err
}

// retryScript repeats a script until it succeeds: a cluster that is recovering may refuse a command.
func (s *storm) retryScript(name, script string) task {
	return func(ctx context.Context) error {
		return poll.Until(ctx, time.Second, func() error { return s.on(name, script)(ctx) })
	}
}
