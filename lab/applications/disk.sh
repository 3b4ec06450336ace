# Defines the stand-in for a mirror at /srv/$name. As with a mirror, the bare mount point is immutable.
mkdir -p "/shared/$name" "/srv/$name"
chattr +i "/srv/$name"
cat >"/etc/systemd/system/srv-$name.mount" <<END
[Mount]
What=$(realpath "/shared/$name")
Where=/srv/$name
Options=bind
END
