<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="fencing" name="stonith-enabled" value="false"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="n1"/>
      <node id="2" uname="n2"/>
    </nodes>
    <resources>
      <primitive id="VIP" class="ocf" provider="heartbeat" type="IPaddr2">
        <instance_attributes id="VIP-params">
          <nvpair id="VIP-ip" name="ip" value="$IP"/>
          <nvpair id="VIP-cidr_netmask" name="cidr_netmask" value="24"/>
        </instance_attributes>
        <operations>
          <op id="VIP-monitor" name="monitor" interval="1s" timeout="30s"/>
        </operations>
      </primitive>
      <clone id="Proxy-clone">
        <primitive id="Proxy" class="ocf" provider="heartbeat" type="nginx">
          <instance_attributes id="Proxy-params">
            <nvpair id="Proxy-configfile" name="configfile" value="$D/nginx.conf"/>
          </instance_attributes>
          <operations>
            <op id="Proxy-monitor" name="monitor" interval="1s" timeout="30s"/>
          </operations>
        </primitive>
      </clone>
    </resources>
    <constraints>
      <rsc_colocation id="with-proxy" rsc="VIP" with-rsc="Proxy-clone" score="INFINITY"/>
      <rsc_order id="after-proxy" first="Proxy-clone" then="VIP"/>
      <rsc_location id="prefers-n1" rsc="VIP" node="n1" score="50"/>
    </constraints>
    <rsc_defaults>
      <meta_attributes id="defaults">
        <nvpair id="stickiness" name="resource-stickiness" value="100"/>
        <nvpair id="threshold" name="migration-threshold" value="1"/>
      </meta_attributes>
    </rsc_defaults>
  </configuration>
</cib>
