//go:build lab

package disk

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"srr/lab/guest"
	"srr/lab/labtest"
)

// TestReturn: a replica was without power for a minute while a database was busy. The resync compares its dirty
// regions, but sends little more than the data written meanwhile.
func TestReturn(t *testing.T) {
	ctx, b := startOne(t, guest.Options{Data: 192 << 20})
	b.writer.Stop()
	labtest.Must(t, b.awaitInSync(ctx, len(nodes)))
	labtest.Must(t, b.startPostgres(ctx))
	labtest.Must(t, errors.Join(b.awaitInSync(ctx, len(nodes)), b.power(ctx, false, "n2")))
	select { // the absence that is measured
	case <-time.After(time.Minute):
	case <-ctx.Done():
	}
	labtest.Must(t, errors.Join(b.power(ctx, true, "n2"), b.awaitInSync(ctx, len(nodes))))
	s, err := b.Snapshot(ctx, "n1")
	labtest.Must(t, err)
	svc, err := s.FindService(disk)
	labtest.Must(t, err)
	c := svc.Mirror.Of("n2")
	t.Logf("%.1f MB were sent for %.1f MB of missed writes", float64(c.SentBytes)/1e6, float64(c.MissedBytes)/1e6)
	if c.SentBytes == 0 || c.SentBytes > 2*c.MissedBytes {
		t.Errorf("%+v", c)
	}
	done, err := b.guests["n1"].Run(ctx, "sh", "-c", "kill $(pidof pgbench); sleep 1; cat /tmp/pgbench; kill -INT $(head -n 1 /srv/web/pg/postmaster.pid)")
	labtest.Must(t, err)
	if !strings.Contains(done, "progress") {
		t.Errorf("the database was not busy: %s", done)
	}
}

// startPostgres runs the PostgreSQL of this host in the guest, on the mirrored disk, with clients that
// change accounts.
func (b *bed) startPostgres(ctx context.Context) error {
	found, err := filepath.Glob("/usr/lib/postgresql/*/bin")
	if err != nil || found == nil {
		return fmt.Errorf("no PostgreSQL on this host: %v", err)
	}
	slices.Sort(found)
	bin := found[len(found)-1]
	root := filepath.Dir(bin)
	share := "/usr/share/postgresql/" + filepath.Base(root)
	extra := guest.Extra{Trees: []string{share}}
	for _, name := range []string{"bin/postgres", "bin/initdb", "bin/pgbench", "lib/plpgsql.so", "lib/dict_snowball.so"} {
		extra.Host = append(extra.Host, strings.TrimPrefix(filepath.Join(root, name), "/"))
	}
	g := b.guests["n1"]
	if err := g.InstallExtra(ctx, extra); err != nil {
		return err
	}
	for _, command := range []string{
		"initdb -D /srv/web/pg -A trust --wal-segsize=1 --no-sync --locale=C -E UTF8",
		"postgres -D /srv/web/pg -k /tmp -c listen_addresses= -c shared_buffers=16MB -c min_wal_size=2MB -c max_wal_size=8MB >/tmp/postgres 2>&1 &",
		"until pgbench -h /tmp -i -q postgres; do sleep 1; done",
		"pgbench -h /tmp -n -c 2 -T 3600 -P 5 postgres >/tmp/pgbench 2>&1 &",
	} {
		if _, err := g.Run(ctx, "su", "-s", "/bin/sh", "www-data", "-c", "PATH="+bin+":$PATH; "+command); err != nil {
			return err
		}
	}
	return nil
}
