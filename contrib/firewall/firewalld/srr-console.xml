<?xml version="1.0" encoding="utf-8"?>
<service>
  <short>SRR console</short>
  <description>The web console, API and metrics of an SRR high-availability cluster, if console.listen uses port 8443.</description>
  <port protocol="tcp" port="8443"/>
</service>
