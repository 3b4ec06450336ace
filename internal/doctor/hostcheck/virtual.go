package hostcheck

import (
	"io/fs"
	"os"
	"slices"
	"strings"
)

// Virtual reports whether the kernel runs in a virtual machine. A container is as virtual as its host.
func Virtual() bool { return isVirtual(os.DirFS("/")) }

// virtualProducts begin the DMI vendor or product name of virtual machines.
var virtualProducts = []string{
	"QEMU", "KVM", "VMware", "Xen", "OpenStack", "KubeVirt", "Parallels", "VirtualBox", "BHYVE", "Apple Virtualization",
	"Amazon EC2", "Google Compute Engine", "Alibaba Cloud ECS", "Virtual Machine",
}

func isVirtual(root fs.FS) bool {
	read := func(name string) string {
		text, _ := fs.ReadFile(root, name) // each of these files exists only on some hosts
		return strings.TrimSpace(string(text))
	}
	for line := range strings.Lines(read("proc/cpuinfo")) {
		if words := strings.Fields(line); len(words) > 0 && words[0] == "flags" { // x86, whose CPU tells
			return slices.Contains(words, "hypervisor")
		}
	}
	const deviceTree = "sys/firmware/devicetree/base/"
	switch {
	case read("sys/hypervisor/type") != "", read(deviceTree+"hypervisor/compatible") != "":
		return true
	case strings.Contains(read(deviceTree+"compatible"), "linux,dummy-virt"): // QEMU and Firecracker on Arm
		return true
	}
	vendor, product := read("sys/class/dmi/id/sys_vendor"), read("sys/class/dmi/id/product_name")
	if strings.Contains(product, ".metal") { // a physical server of EC2
		return false
	}
	return slices.ContainsFunc(virtualProducts, func(p string) bool { return strings.HasPrefix(vendor, p) || strings.HasPrefix(product, p) })
}
