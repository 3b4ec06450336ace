<cib validate-with="pacemaker-3.9" epoch="20" num_updates="0" admin_epoch="0">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="o1" name="have-watchdog" value="false"/>
        <nvpair id="o2" name="cluster-infrastructure" value="corosync"/>
        <nvpair id="o3" name="cluster-name" value="shop"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="db1"/>
      <node id="2" uname="db2"/>
    </nodes>
    <resources>
      <clone id="drbd-clone">
        <primitive id="drbd" class="ocf" provider="linbit" type="drbd">
          <instance_attributes id="drbd-ia">
            <nvpair id="drbd-r" name="drbd_resource" value="r0"/>
          </instance_attributes>
          <operations>
            <op id="drbd-m1" name="monitor" interval="29s" role="Promoted"/>
            <op id="drbd-m2" name="monitor" interval="31s" role="Unpromoted"/>
          </operations>
        </primitive>
        <meta_attributes id="drbd-ma">
          <nvpair id="drbd-p" name="promotable" value="true"/>
          <nvpair id="drbd-pm" name="promoted-max" value="1"/>
          <nvpair id="drbd-cm" name="clone-max" value="2"/>
          <nvpair id="drbd-n" name="notify" value="true"/>
        </meta_attributes>
      </clone>
      <group id="DB">
        <primitive id="pgdata" class="ocf" provider="heartbeat" type="Filesystem">
          <instance_attributes id="pgdata-ia">
            <nvpair id="pgdata-1" name="device" value="/dev/drbd0"/>
            <nvpair id="pgdata-2" name="directory" value="/var/lib/postgresql"/>
            <nvpair id="pgdata-3" name="fstype" value="ext4"/>
            <nvpair id="pgdata-4" name="options" value="noatime"/>
          </instance_attributes>
        </primitive>
        <primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2">
          <instance_attributes id="vip-ia">
            <nvpair id="vip-1" name="ip" value="192.0.2.80"/>
            <nvpair id="vip-2" name="cidr_netmask" value="24"/>
          </instance_attributes>
        </primitive>
        <primitive id="pg" class="ocf" provider="heartbeat" type="pgsql">
          <instance_attributes id="pg-ia">
            <nvpair id="pg-1" name="pgdata" value="/var/lib/postgresql/15/main"/>
            <nvpair id="pg-2" name="pgport" value="5432"/>
          </instance_attributes>
          <operations>
            <op id="pg-start" name="start" interval="0s" timeout="120s"/>
            <op id="pg-stop" name="stop" interval="0s" timeout="1min"/>
            <op id="pg-monitor" name="monitor" interval="30s" timeout="30s"/>
          </operations>
        </primitive>
      </group>
      <primitive id="pdu" class="stonith" type="fence_apc_snmp">
        <instance_attributes id="pdu-ia">
          <nvpair id="pdu-1" name="ip" value="192.0.2.100"/>
          <nvpair id="pdu-2" name="community" value="hunter2"/>
          <nvpair id="pdu-3" name="pcmk_host_map" value="db1:1;db2:2"/>
          <nvpair id="pdu-4" name="pcmk_delay_max" value="10"/>
        </instance_attributes>
      </primitive>
    </resources>
    <constraints>
      <rsc_colocation id="db-with-drbd" rsc="DB" with-rsc="drbd-clone" with-rsc-role="Promoted" score="INFINITY"/>
      <rsc_order id="db-after-drbd" first="drbd-clone" first-action="promote" then="DB" then-action="start"/>
      <rsc_location id="db-prefers-db1" rsc="DB" node="db1" score="50"/>
    </constraints>
    <rsc_defaults>
      <meta_attributes id="defaults">
        <nvpair id="d1" name="resource-stickiness" value="100"/>
      </meta_attributes>
    </rsc_defaults>
  </configuration>
  <status/>
</cib>
