package journey

import (
	"context"
	"fmt"
	"strings"
)

// slowRecovery makes each start of PostgreSQL after a crash take ten times as long as its last clean start,
// whose duration in microseconds replaces CLEAN. It logs these starts. The nodes do not compare files in /run.
const slowRecovery = `cat >/usr/local/sbin/slow-recovery <<'END'
#!/bin/sh
/usr/lib/postgresql/15/bin/pg_controldata /var/lib/postgresql/15/main/ | grep -q 'in production' || exit 0
echo >>/run/recoveries
sleep $((CLEAN / 100000 + 1))
END
chmod +x /usr/local/sbin/slow-recovery
mkdir -p /run/systemd/system/postgresql@15-main.service.d
printf '[Service]\nExecStartPre=/usr/local/sbin/slow-recovery\n' >/run/systemd/system/postgresql@15-main.service.d/slow.conf
systemctl daemon-reload`

// crash kills PostgreSQL on db1, and requires that srrd lets the slow recovery finish there.
func (p *postgres) crash(ctx context.Context) error {
	const show = "$(systemctl show --value postgresql@15-main -p "
	clean, err := p.shell(ctx, "db1", "echo $(("+show+"ActiveEnterTimestampMonotonic) - "+show+"InactiveExitTimestampMonotonic)))")
	if err != nil {
		return err
	}
	if _, err := p.shell(ctx, "db1", strings.ReplaceAll(slowRecovery, "CLEAN", strings.TrimSpace(clean))); err != nil {
		return err
	}
	if _, err := p.shell(ctx, "db1", "systemctl kill -s KILL postgresql@15-main"); err != nil {
		return err
	}
	if err := p.await(ctx, "db1", "srrctl events --all", "restarted in place"); err != nil {
		return err
	}
	if err := p.servedBy("db1")(ctx); err != nil {
		return err
	}
	count, err := p.shell(ctx, "db1", "wc -l </run/recoveries")
	if err == nil && strings.TrimSpace(count) != "1" {
		err = fmt.Errorf("the crash recovery has begun %s times, want once", strings.TrimSpace(count))
	}
	return err
}
