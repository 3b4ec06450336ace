# Packs what build.sh has staged: the programs are built by then, for another machine perhaps.
%global debug_package %{nil}
%global __os_install_post %{nil}
%global _build_id_links none
%global _buildhost reproducible
%global use_source_date_epoch_as_buildtime 1
%global clamp_mtime_to_source_date_epoch 1

Name: srr
Version: %{version}
Release: 1
Summary: High-availability cluster manager for LANs and routed networks
License: Apache-2.0
Group: System Environment/Daemons
Packager: SRR
URL: https://www.rfc-editor.org/rfc/rfc5250
Suggests: frr >= 8.4
Recommends: nftables
Suggests: e2fsprogs
Suggests: xfsprogs
Suggests: fence-agents-all
AutoReqProv: no

%description
SRR keeps services available by failing them over between Linux servers. A
service's virtual IP moves on a LAN by gratuitous ARP, or between subnets as
a host route announced by OSPF or BGP. SRR also provides health checks,
quorum with self-fencing, synchronously mirrored disks and a web console.

Only OSPF and BGP need FRR. The manual is in /usr/share/doc/srr/docs.

%install
cp -a %{staged}/. %{buildroot}/

%post
# `make install` of a checkout has left this; the package has it elsewhere.
rm -f /etc/bash_completion.d/srrctl
systemctl daemon-reload >/dev/null 2>&1 || :
# A restart leaves the services running, and the new srrd takes them over. The first package may
# find one that runs, too: that of a checkout.
PATH=$PATH:/usr/sbin
for unit in srrd.service srr-witness.service; do
	systemctl --quiet is-active $unit >/dev/null 2>&1 || continue
	# A drop-in may name another configuration file.
	config=$(systemctl show --property ExecStart $unit | sed -nE 's/.* (--config[= ]|-c[= ]?)([^ ]+).*/\2/p')
	if problems=$(srrd check-config --startup ${config:+"$config"} 2>&1); then
		systemctl try-restart $unit >/dev/null 2>&1 || :
	else
		echo "$problems" >&2
		echo "srr: the previous version keeps running. Fix the configuration, then run: systemctl restart $unit" >&2
	fi
done

%preun
# Services go to other nodes before the program that knows how to stop them is gone.
[ "$1" -gt 0 ] || systemctl disable --now srrd.service srr-witness.service >/dev/null 2>&1 || :

%postun
systemctl daemon-reload >/dev/null 2>&1 || :

%files
%license /usr/share/licenses/srr
%dir /etc/srr
%dir /etc/srr/conf.d
/usr/sbin/srrd
/usr/bin/srrctl
/usr/lib/systemd/system/srrd.service
/usr/lib/systemd/system/srr-witness.service
/usr/lib/systemd/system/srr.slice
/usr/share/bash-completion/completions/srrctl
/usr/share/zsh/vendor-completions/_srrctl
/usr/share/fish/vendor_completions.d/srrctl.fish
/usr/share/srr
/usr/share/man/man1/srrctl.1.gz
/usr/share/man/man8/srrd.8.gz
%doc /usr/share/doc/srr

%changelog
* %{date} SRR <srr@localhost> - %{version}-1
- See /usr/share/doc/srr/docs/changelog.md.
