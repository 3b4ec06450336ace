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
      <group id="Web">
        <primitive id="WebFS" class="ocf" provider="heartbeat" type="Filesystem">
          <instance_attributes id="WebFS-params">
            <nvpair id="WebFS-device" name="device" value="none"/>
            <nvpair id="WebFS-directory" name="directory" value="$D/mnt"/>
            <nvpair id="WebFS-fstype" name="fstype" value="tmpfs"/>
            <nvpair id="WebFS-force_unmount" name="force_unmount" value="safe"/>
          </instance_attributes>
          <operations>
            <op id="WebFS-monitor" name="monitor" interval="1s" timeout="30s"/>
          </operations>
        </primitive>
        <primitive id="WebIP" class="ocf" provider="heartbeat" type="IPaddr2">
          <instance_attributes id="WebIP-params">
            <nvpair id="WebIP-ip" name="ip" value="$IP"/>
            <nvpair id="WebIP-cidr_netmask" name="cidr_netmask" value="24"/>
          </instance_attributes>
          <operations>
            <op id="WebIP-monitor" name="monitor" interval="1s" timeout="30s"/>
          </operations>
        </primitive>
        <primitive id="WebSite" class="ocf" provider="heartbeat" type="nginx">
          <instance_attributes id="WebSite-params">
            <nvpair id="WebSite-configfile" name="configfile" value="$D/nginx.conf"/>
          </instance_attributes>
          <operations>
            <op id="WebSite-monitor" name="monitor" interval="1s" timeout="30s">
              <instance_attributes id="WebSite-monitor-params"><nvpair id="WebSite-depth" name="depth" value="0"/></instance_attributes>
            </op>
          </operations>
        </primitive>
      </group>
    </resources>
    <constraints>
      <rsc_location id="prefers-n1" rsc="Web" node="n1" score="50"/>
    </constraints>
    <rsc_defaults>
      <meta_attributes id="defaults">
        <nvpair id="stickiness" name="resource-stickiness" value="100"/>
        <nvpair id="threshold" name="migration-threshold" value="1"/>
      </meta_attributes>
    </rsc_defaults>
  </configuration>
</cib>
