<?xml version="1.0" encoding="utf-8"?>
<service>
  <short>SRR</short>
  <description>Traffic between the members of an SRR high-availability cluster: quorum (8444), mirrored disks (8445), and cluster state, heartbeats and enrollment (8446).</description>
  <port protocol="tcp" port="8444"/>
  <port protocol="tcp" port="8445"/>
  <port protocol="tcp" port="8446"/>
  <port protocol="udp" port="8446"/>
</service>
