<config file="/etc/drbd.conf">
    <resource name="r0" conf-file-line="/etc/drbd.d/r0.res:1">
        <host name="db1">
            <volume vnr="0">
                <device minor="0">/dev/drbd0</device>
                <disk>/dev/vdb</disk>
                <meta-disk>internal</meta-disk>
            </volume>
            <address family="ipv4" port="7788">192.0.2.1</address>
        </host>
        <host name="db2">
            <volume vnr="0">
                <device minor="0">/dev/drbd0</device>
                <disk>/dev/vdc</disk>
                <meta-disk>internal</meta-disk>
            </volume>
            <address family="ipv4" port="7788">192.0.2.2</address>
        </host>
        <section name="net">
            <option name="protocol" value="C"/>
            <option name="shared-secret" value="hunter2"/>
        </section>
    </resource>
</config>
