<configuration>
  <crm_config>
    <cluster_property_set id="cib-bootstrap-options">
      <nvpair id="stonith-enabled" name="stonith-enabled" value="false"/>
    </cluster_property_set>
  </crm_config>
  <resources>
    <clone id="drbd-clone">
      <meta_attributes id="drbd-clone-meta">
        <nvpair id="drbd-promotable" name="promotable" value="true"/>
        <nvpair id="drbd-promoted-max" name="promoted-max" value="1"/>
        <nvpair id="drbd-clone-max" name="clone-max" value="2"/>
        <nvpair id="drbd-notify" name="notify" value="true"/>
      </meta_attributes>
      <primitive id="drbd" class="ocf" provider="linbit" type="drbd">
        <instance_attributes id="drbd-parameters">
          <nvpair id="drbd-resource" name="drbd_resource" value="r0"/>
        </instance_attributes>
        <operations>
          <op id="drbd-monitor-promoted" name="monitor" interval="299s" role="Promoted"/>
          <op id="drbd-monitor-unpromoted" name="monitor" interval="301s" role="Unpromoted"/>
        </operations>
      </primitive>
    </clone>
    <group id="pg">
      <primitive id="pgdisk" class="ocf" provider="heartbeat" type="Filesystem">
        <instance_attributes id="pgdisk-parameters">
          <nvpair id="pgdisk-device" name="device" value="/dev/drbd0"/>
          <nvpair id="pgdisk-directory" name="directory" value="/var/lib/postgresql"/>
          <nvpair id="pgdisk-fstype" name="fstype" value="ext4"/>
        </instance_attributes>
        <operations>
          <op id="pgdisk-monitor" name="monitor" interval="300s"/>
        </operations>
      </primitive>
      <primitive id="pgip" class="ocf" provider="heartbeat" type="IPaddr2">
        <instance_attributes id="pgip-parameters">
          <nvpair id="pgip-ip" name="ip" value="192.0.2.80"/>
          <nvpair id="pgip-netmask" name="cidr_netmask" value="24"/>
        </instance_attributes>
        <operations>
          <op id="pgip-monitor" name="monitor" interval="300s"/>
        </operations>
      </primitive>
      <primitive id="postgres" class="ocf" provider="heartbeat" type="pgsql">
        <instance_attributes id="postgres-parameters">
          <nvpair id="postgres-pgctl" name="pgctl" value="/usr/lib/postgresql/15/bin/pg_ctl"/>
          <nvpair id="postgres-psql" name="psql" value="/usr/lib/postgresql/15/bin/psql"/>
          <nvpair id="postgres-pgdata" name="pgdata" value="/var/lib/postgresql/15/main"/>
          <nvpair id="postgres-config" name="config" value="/etc/postgresql/15/main/postgresql.conf"/>
          <nvpair id="postgres-logfile" name="logfile" value="/var/log/postgresql/postgresql-15-main.log"/>
          <nvpair id="postgres-socketdir" name="socketdir" value="/var/run/postgresql"/>
        </instance_attributes>
        <operations>
          <op id="postgres-monitor" name="monitor" interval="120s"/>
        </operations>
      </primitive>
    </group>
  </resources>
  <constraints>
    <rsc_colocation id="pg-with-drbd" rsc="pg" with-rsc="drbd-clone" with-rsc-role="Promoted" score="INFINITY"/>
    <rsc_order id="pg-after-drbd" first="drbd-clone" first-action="promote" then="pg" then-action="start"/>
    <rsc_location id="pg-on-db1" rsc="pg" node="db1" score="50"/>
  </constraints>
  <rsc_defaults>
    <meta_attributes id="rsc-defaults">
      <nvpair id="stickiness" name="resource-stickiness" value="100"/>
    </meta_attributes>
  </rsc_defaults>
  <op_defaults>
    <meta_attributes id="op-defaults">
      <nvpair id="timeout" name="timeout" value="120s"/>
    </meta_attributes>
  </op_defaults>
</configuration>
