//go:build lab

package disk

import (
	"strings"
	"testing"
	"time"
)

// releaseVerbs are shell functions for the guest. A script stops at its first failed command.
const releaseVerbs = `exec 2>&1; set -e
await() { for i in $(seq 90); do eval "$1" && return; sleep 1; done; echo "never: $1"; srrctl status; exit 1; }
released() { await '[ ! -L /dev/srr/disk ]'; }
up() { await 'srrctl start web'; await 'grep -q /srv/web /proc/mounts'; await 'pidof apache2 >/dev/null'; }
server() { ps -o pid,args | awk '/[m]irror-helper \/run/ { print $1; exit }'; }
`

// TestRelease tests the handover of a mounted disk, with a real kernel. The cases share one boot.
func TestRelease(t *testing.T) {
	// An emulated srrd restarts slowly, and stalls for seconds while the guest writes.
	ctx, b := start(t, "guest", bedOptions{lease: time.Minute, tolerance: 10 * time.Second})
	if err := b.awaitInSync(ctx, len(nodes)); err != nil {
		t.Fatal(err)
	}
	b.writer.Stop()
	for _, c := range []struct{ name, script string }{
		{"upgrade", `
old=$(server)
(while [ ! -e /tmp/enough ]; do dd if=/dev/zero of=/srv/web/load bs=64k count=4 conv=fsync 2>/dev/null || touch /tmp/failed; done) &
cp /sbin/srrd /sbin/srrd.new
# The first bytes of the build ID, which follow the name of its note.
at=$(head -c 8192 /sbin/srrd | strings -t d | awk '$2 ~ /^[-_0-9A-Za-z]+\/[-_0-9A-Za-z]+\/[-_0-9A-Za-z]+\// { print $1; exit }')
printf other | dd of=/sbin/srrd.new bs=1 seek="$at" conv=notrunc 2>/dev/null
mv /sbin/srrd.new /sbin/srrd
srrctl detach
await '[ ! -d /proc/$old ]'
touch /srv/web/after; sync; touch /tmp/enough; wait
[ ! -e /tmp/failed ]
if dmesg | grep -E 'nbd[0-9]+: (Receive|Connection timed)|I/O error'; then exit 1; fi`},
		{"another mount namespace", `
unshare -m sleep 300 >/dev/null 2>&1 </dev/null & other=$!
sleep 2; echo precious >/srv/web/a
srrctl stop web >/dev/null 2>&1 &
await '! grep -q /srv/web /proc/mounts'
sleep 3; [ -L /dev/srr/disk ]
if touch /srv/web/stray; then exit 1; fi
kill $other; released; wait; up
grep precious /srv/web/a`},
		{"killed while it unmounts", `
old=$(server)
dd if=/dev/zero of=/srv/web/big bs=1M count=20; echo precious >/srv/web/b
srrctl stop web >/dev/null 2>&1 &
for i in $(seq 1000); do ps -o args | grep -q '[m]irror-device-helper' && break; done
kill -9 $old
await '[ ! -d /proc/$old ]'; await '! ls /sys/block/nbd*/pid >/dev/null 2>&1'; wait; up
grep precious /srv/web/b; [ $(stat -c %s /srv/web/big) = 20971520 ]; rm /srv/web/big`},
		{"unmounted by hand", `
echo precious >/srv/web/c; umount /srv/web
await 'srrctl events --all | grep "was unmounted"'
await 'grep -q /srv/web /proc/mounts || { srrctl clear disk; false; }'
grep precious /srv/web/c`},
	} {
		t.Run(c.name, func(t *testing.T) {
			out, err := b.guests["n1"].Run(ctx, "sh", "-c", releaseVerbs+c.script)
			t.Log(strings.TrimSpace(out))
			if err != nil {
				t.Error(err)
			}
		})
	}
}
