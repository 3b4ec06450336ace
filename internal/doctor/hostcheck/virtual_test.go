package hostcheck

import (
	"testing"
	"testing/fstest"
)

func TestIsVirtual(t *testing.T) {
	const cpu, vendor, product = "proc/cpuinfo", "sys/class/dmi/id/sys_vendor", "sys/class/dmi/id/product_name"
	const arm = "processor\t: 0\nFeatures\t: fp asimd\n"
	for name, c := range map[string]struct {
		files map[string]string
		want  bool
	}{
		"x86 guest":            {map[string]string{cpu: "processor\t: 0\nflags\t\t: fpu hypervisor lahf_lm\n"}, true},
		"x86 server":           {map[string]string{cpu: "flags\t\t: fpu vmx\nvmx flags\t: ept\n", product: "Google Compute Engine\n"}, false},
		"container on a host":  {map[string]string{cpu: "flags\t\t: fpu\n", ".dockerenv": "", "run/systemd/container": "lxc\n"}, false},
		"Arm guest with DMI":   {map[string]string{cpu: arm, vendor: "Amazon EC2\n", product: "m7g.large\n"}, true},
		"Arm guest of Hyper-V": {map[string]string{cpu: arm, vendor: "Microsoft Corporation\n", product: "Virtual Machine\n"}, true},
		"Arm server of EC2":    {map[string]string{cpu: arm, vendor: "Amazon EC2\n", product: "m7g.metal\n"}, false},
		"Arm guest of QEMU":    {map[string]string{cpu: arm, "sys/firmware/devicetree/base/compatible": "linux,dummy-virt\x00"}, true},
		"Arm guest of Xen":     {map[string]string{cpu: arm, "sys/hypervisor/type": "xen\n"}, true},
		"Arm board":            {map[string]string{cpu: arm, "sys/firmware/devicetree/base/compatible": "brcm,bcm2711\x00"}, false},
		"nothing is readable":  {nil, false},
	} {
		root := fstest.MapFS{}
		for file, text := range c.files {
			root[file] = &fstest.MapFile{Data: []byte(text)}
		}
		if got := isVirtual(root); got != c.want {
			t.Errorf("%s: virtual is %t", name, got)
		}
	}
}
