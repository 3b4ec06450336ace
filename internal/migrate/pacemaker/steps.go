package pacemaker

import (
	"cmp"
	"fmt"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"

	"srr/internal/config/sketch"
	"srr/internal/migrate"
)

type step struct{ text, commands string }

func newStep(text string, commands ...string) step {
	s := step{text: text}
	for _, command := range commands {
		s.commands += "\n" + migrate.Printable(command)
	}
	return s
}

func (c *cluster) steps(dir string) []step {
	path := func(name string) string { return sketch.ShellQuote(filepath.Join(dir, name)) }
	first := c.nodes[0].name
	var peers []string
	for _, n := range c.nodes {
		peers = append(peers, n.name+"="+strings.Join(n.addressTexts(), "+"))
	}
	steps := []step{
		newStep("On "+first+", found the cluster. It has no services, so Pacemaker is not disturbed. "+
			`For virtual machines, first add "tolerance: 2s" to the file (see docs/timers.md):`,
			"install -D -m 600 "+path(first+"/srr.yaml")+" /etc/srr/srr.yaml", "srrd init --yes --shared --peers "+sketch.ShellQuote(strings.Join(peers, ",")), "systemctl enable --now srrd"),
		newStep("On each other node, run the srrctl join command that this prints."),
	}
	if c.needsWatchdog() {
		steps[1].text += ` Add "watchdog: required" to its srr.yaml, and run srrctl reload-config.`
	}
	if len(c.fencing) > 0 {
		steps = append(steps, newStep("Copy "+path(fenceDir)+" to /etc/srr/fence on each node, with mode 600 for its files. Then, on one node:",
			"srrctl config apply "+path(settingsFile)))
	}
	steps = append(steps, c.cutoverSteps()...)
	steps = append(steps, c.cloneSteps()...)
	steps = append(steps, newStep("On one node:", "srrctl config apply "+path(servicesDir)))
	if slices.ContainsFunc(c.imported(), (*unit).hasManualService) {
		steps[len(steps)-1].text = "On one node. What has activate: manual stays down until you remove that key:"
	}
	return append(steps, c.mirrorSteps()...)
}

func (u *unit) hasManualService() bool {
	return slices.ContainsFunc(u.services, func(s *service) bool { return s.manual })
}

// cloneSteps start the programs that Pacemaker ran as clones.
func (c *cluster) cloneSteps() []step {
	var commands []string
	for _, r := range c.primitives {
		if !r.cloned() || r.unit.refused() || r.stopped || r.isPing() || r.isFenceDevice() {
			continue
		}
		where := strings.Join(names(r.unit.nodes), ", ")
		if r.isUnit() {
			commands = append(commands, fmt.Sprintf("systemctl enable --now %s    # on %s", sketch.ShellQuote(r.unitName()), where))
		} else {
			commands = append(commands, fmt.Sprintf("# on %s: enable and start a unit for the program of %s (%s)", where, r, clip(r.agent())))
		}
	}
	if len(commands) == 0 {
		return nil
	}
	return []step{newStep("Start the programs of the clones. What was colocated with one waits for it:", commands...)}
}

// sbdDevice returns the first disk of a running SBD resource that nothing else names, or "".
func (c *cluster) sbdDevice() string {
	for _, r := range c.primitives {
		disks := strings.FieldsFunc(cmp.Or(r.parameters.text("devices"), r.parameters.text("sbd_device")), func(c rune) bool { return c == ',' || c == ';' })
		if !r.isSBD() || r.disabled() || len(disks) == 0 {
			continue
		}
		if disk := strings.TrimSpace(disks[0]); !c.holdsData(disk) {
			return disk
		}
	}
	return ""
}

// holdsData reports whether DRBD, or a resource other than a fence device, names a disk or one of its partitions.
func (c *cluster) holdsData(disk string) (named bool) {
	c.drbd.walk(func(e *element) { named = named || strings.HasPrefix(e.content(), disk) })
	return named || slices.ContainsFunc(c.primitives, func(r *resource) bool {
		return !r.isFenceDevice() && slices.ContainsFunc(r.parameters.sorted(), func(v value) bool { return strings.Contains(v.text, disk) })
	})
}

// cutoverSteps complete the quorum and verify the fence devices before the outage, unless that needs the disk of SBD.
func (c *cluster) cutoverSteps() []step {
	stop := newStep("Stop the resources on all nodes at once. Then stop Pacemaker, Corosync, and any SBD or DRBD, " +
		"and mask their units. What was refused stays down.")
	needsSBDDisk := c.needsVoter() && c.sbdDevice() != ""
	var steps []step
	if c.needsVoter() {
		steps = append(steps, c.voterStep())
	}
	steps = append(steps, c.verificationSteps(!needsSBDDisk)...)
	if needsSBDDisk {
		return slices.Insert(steps, 0, stop)
	}
	return append(steps, stop)
}

func (c *cluster) voterStep() step {
	const witness = "srrctl node add witness=%s --witness"
	if len(c.nodes) == 1 {
		return newStep("Strict services need three voters. Add two servers or witnesses:", fmt.Sprintf(witness, "ADDRESS"))
	}
	storage := "srrctl quorum set " + strings.Join(names(c.nodes), " ") + " lun="
	if disk := c.sbdDevice(); disk != "" {
		return newStep("Strict services need a third voter. Once SBD runs on no node, its disk can be a storage witness. "+
			"The command refuses a disk that is not blank, and says what it holds; docs/strict.md#a-storage-witness shows how to clear SBD's header:",
			storage+sketch.ShellQuote(disk))
	}
	if device := c.quorumDevice(); device != nil {
		host := "ADDRESS"
		if a, err := netip.ParseAddr(device.child("net").attr("host")); err == nil {
			host = sketch.ShellQuote(a.String())
		}
		return newStep("Strict services need a third voter. Install SRR on the host of the quorum device, and add it:", fmt.Sprintf(witness, host))
	}
	return newStep("Strict services need a third voter. Add a witness host, or a blank shared disk (for a former SBD disk, after SBD has stopped):",
		fmt.Sprintf(witness, "ADDRESS"), "or: "+storage+"/dev/disk/by-id/DISK")
}

func (c *cluster) mirrorSteps() []step {
	var adopt, add []string
	for _, u := range c.imported() {
		for _, s := range u.services {
			if s.mirror == nil {
				continue
			}
			adopt = append(adopt, fmt.Sprintf("srrctl mirror adopt %s    # on %s", s.name, u.nodes[0].name))
			for _, n := range u.nodes[1:] {
				add = append(add, fmt.Sprintf("srrctl mirror add %s %s --wait    # on %s", s.name, n.name, u.nodes[0].name))
			}
		}
	}
	if len(adopt) == 0 {
		return nil
	}
	return []step{
		newStep("Adopt DRBD's data, on a node whose replica was up to date. The services then start there:", adopt...),
		newStep("When the services work, add the other replicas. This ends the way back to DRBD:", add...),
	}
}
