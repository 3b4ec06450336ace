#!/bin/sh
# Runs a command that installs packages, such that their daemons are neither started nor enabled:
# they are for the lab, and this host shall not serve anything by them.
set -eu
policy=/usr/sbin/policy-rc.d
enabled() { find /etc/systemd/system/multi-user.target.wants -name '*.service' -printf '%f\n' 2>/dev/null || true; }

before=$(enabled)
if [ ! -e $policy ]; then
	trap 'rm -f $policy' EXIT
	trap 'exit 1' HUP INT TERM
	printf '#!/bin/sh\nexit 101\n' >$policy
	chmod 755 $policy
fi
"$@"
for unit in $(enabled); do
	echo "$before" | grep -qxF "$unit" || systemctl --quiet disable "$unit"
done
