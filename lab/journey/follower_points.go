package journey

import (
	"context"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"srr/internal/mirror/history"
	"srr/lab/poll"
)

// readPoint writes the rows on $device to /tmp/rows, after it has replayed the journal, checked the file system, and
// recovered the database. It fails if one of those does.
const readPoint = `
e2fsck -p -E journal_only $device >/tmp/fsck.log || test $? = 1
e2fsck -fn $device >>/tmp/fsck.log 2>&1 || { cat /tmp/fsck.log; exit 1; }
mount $device /mnt; cd /
as="runuser -u postgres --"; bin=/usr/lib/postgresql/15/bin; data=/mnt/15/main
$as $bin/pg_ctl start -s -t 600 -D $data -l /tmp/point.log \
  -o "-c config_file=/etc/postgresql/15/main/postgresql.conf -c data_directory=$data -c listen_addresses= -c ssl=off -p 5433" ||
  { tail /tmp/point.log; exit 1; }
$as $bin/psql -p 5433 -Atc "select id || ' ' || note from orders" -o /tmp/rows
$as $bin/pg_ctl stop -s -m immediate -D $data
umount /mnt`

// lastPoint returns the newest point of a follower.
func (j *followerJourney) lastPoint(ctx context.Context, name string) (p history.Point, err error) {
	out, err := j.hosts[name].RunWith(ctx, nil, "srrctl", "follow", "points", "-o", "json")
	var points []history.Point
	if err == nil {
		err = json.Unmarshal([]byte(out), &points)
	}
	if err != nil {
		return p, err
	}
	if len(points) == 0 {
		return p, fmt.Errorf("%s has no point", name)
	}
	return points[len(points)-1], nil
}

// catchesUp waits for a point that has all rows which are committed by now. Those are due in every later point.
func (j *followerJourney) catchesUp(name string) task {
	return func(ctx context.Context) error {
		due := j.kept()
		after := time.Now().Add(clockError)
		return poll.Until(ctx, 2*time.Second, func() error {
			p, err := j.lastPoint(ctx, name)
			if err != nil {
				return err
			}
			if p.Confirmed.Before(after) {
				return fmt.Errorf("the last point of %s is from %s", name, p.Confirmed.Format(time.TimeOnly))
			}
			j.due = due
			return nil
		})
	}
}

// clockError is the most by which the clock of a guest is ahead.
const clockError = 5 * time.Second

var (
	openedDevice = regexp.MustCompile(`/dev/nbd\d+`)
	pointID      = regexp.MustCompile(`[0-9a-f]{16}`)
)

// checkPoint opens the last point, and counts it as inconsistent unless it has a prefix of the commits that includes those due.
func (j *followerJourney) checkPoint(name string) task {
	return func(ctx context.Context) error {
		out, err := j.shell(ctx, name, "srrctl follow open last")
		if err != nil {
			return err
		}
		j.opened++
		if err := j.on(name, "device="+openedDevice.FindString(out)+readPoint)(ctx); err != nil {
			return fmt.Errorf("the point is inconsistent: %w", err)
		}
		out, err = j.hosts[name].RunWith(ctx, nil, "cat", "/tmp/rows")
		if err != nil {
			return err
		}
		if missing := gaps(j.due, j.kept(), strings.Split(out, "\n")); len(missing) > 0 {
			j.inconsistent++
			fmt.Fprintf(j.Out, "        the point lacks %d rows, beginning with %d\n", len(missing), missing[0])
		}
		return j.on(name, "srrctl follow close")(ctx)
	}
}

// gaps lists the rows that a point lacks, although they are due, or were committed before one that it has.
func gaps(due, committed []int, rows []string) []int {
	newest := 0
	if len(due) > 0 {
		newest = slices.Max(due)
	}
	for _, row := range rows {
		word, _, _ := strings.Cut(row, " ")
		id, _ := strconv.Atoi(word) // 0 for the empty last line
		newest = max(newest, id)
	}
	return lost(slices.DeleteFunc(slices.Clone(committed), func(id int) bool { return id > newest }), rows)
}
