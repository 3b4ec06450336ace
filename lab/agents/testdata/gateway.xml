<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="fencing" name="stonith-enabled" value="true"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="n1"/>
      <node id="2" uname="n2"/>
    </nodes>
    <resources>
      <group id="Gateway">
        <primitive id="GatewayIP" class="ocf" provider="heartbeat" type="IPaddr2">
          <instance_attributes id="GatewayIP-params">
            <nvpair id="GatewayIP-ip" name="ip" value="$IP"/>
            <nvpair id="GatewayIP-nic" name="nic" value="eth0"/>
            <nvpair id="GatewayIP-arp_count" name="arp_count" value="1"/>
          </instance_attributes>
          <operations>
            <op id="GatewayIP-monitor" name="monitor" interval="1s" timeout="30s"/>
          </operations>
        </primitive>
        <primitive id="Marker.1" class="ocf" provider="heartbeat" type="Dummy">
          <operations>
            <op id="Marker.1-monitor" name="monitor" interval="1s" timeout="30s"/>
          </operations>
        </primitive>
      </group>
      <clone id="Front-clone">
        <primitive id="Front" class="ocf" provider="heartbeat" type="nginx">
          <instance_attributes id="Front-params">
            <nvpair id="Front-configfile" name="configfile" value="$D/nginx.conf"/>
          </instance_attributes>
          <operations>
            <op id="Front-monitor" name="monitor" interval="1s" timeout="30s"/>
          </operations>
        </primitive>
      </clone>
    </resources>
    <constraints>
      <rsc_colocation id="with-front" rsc="Gateway" with-rsc="Front-clone" score="INFINITY"/>
      <rsc_location id="prefers-n1" rsc="Gateway" node="n1" score="50"/>
    </constraints>
    <rsc_defaults>
      <meta_attributes id="defaults">
        <nvpair id="stickiness" name="resource-stickiness" value="100"/>
        <nvpair id="threshold" name="migration-threshold" value="1"/>
      </meta_attributes>
    </rsc_defaults>
  </configuration>
</cib>
