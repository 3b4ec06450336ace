package pacemaker

import (
	"cmp"
	"fmt"
	"io"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"srr/internal/config/sketch"
	"srr/internal/migrate"
)

func (c *cluster) files(notes []migrate.Note) (files []migrate.File) {
	add := func(name, text string) { files = append(files, migrate.File{Name: name, Text: text}) }
	for _, u := range c.imported() {
		add(u.fileName(), c.definitions(u))
		for _, s := range u.services {
			if len(s.passwords) > 0 {
				add(s.passwordFile(), s.passwordText())
			}
		}
	}
	if len(files) == 0 {
		return nil
	}
	if len(c.fencing) > 0 {
		add(settingsFile, c.settings())
	}
	for _, f := range c.fencing {
		add(fenceDir+"/"+f.file, f.options)
	}
	for _, n := range c.nodes {
		add(n.name+"/srr.yaml", c.mainFile(n))
	}
	var all strings.Builder
	migrate.PrintNotes(&all, notes, "Pacemaker")
	add(notesFile, strings.TrimPrefix(all.String(), "\n"))
	return files
}

// Write puts the files into dir. Unless replace is set, it writes nothing if one of them exists.
func (r *Result) Write(dir string, replace bool) error {
	earlier, _ := os.ReadDir(filepath.Join(dir, servicesDir)) // migrate.Write reports a directory that cannot be used
	for _, entry := range earlier {
		name := servicesDir + "/" + entry.Name()
		if strings.HasSuffix(name, ".yaml") && !slices.ContainsFunc(r.Files, func(f migrate.File) bool { return f.Name == name }) {
			return fmt.Errorf("%s is not part of this import, and would be applied with it, so nothing was written: remove it, or name another directory with --output",
				migrate.Printable(filepath.Join(dir, name)))
		}
	}
	return migrate.Write(dir, r.Files, replace)
}

// Report prints the notes that change behaviour, the files written into dir, and the next steps.
func (r *Result) Report(w io.Writer, dir string) {
	c := r.cluster
	refused := 0
	for _, u := range c.units {
		if u.refused() {
			refused++
		}
	}
	fmt.Fprintf(w, "Cluster %s (%s): %s imported, %d refused\n", c.name, strings.Join(names(c.nodes), ", "), migrate.Count(len(c.imported()), "group"), refused)
	for _, u := range c.imported() {
		fmt.Fprintf(w, "  %s: %s\n", u.name, strings.Join(serviceNames(u.services), ", "))
	}
	shown := slices.DeleteFunc(slices.Clone(r.Notes), func(n migrate.Note) bool { return !n.Kind.ChangesBehaviour() })
	migrate.PrintNotes(w, shown, "Pacemaker")
	if len(r.Files) == 0 {
		return
	}
	fmt.Fprintf(w, "\nMinor differences, and settings without effect: %s in %s\n", migrate.Count(len(r.Notes)-len(shown), "more note"), filepath.Join(dir, notesFile))
	fmt.Fprint(w, "\nFiles:\n")
	for _, f := range r.Files {
		fmt.Fprintf(w, "  %s\n", filepath.Join(dir, f.Name))
	}
	fmt.Fprint(w, "\nNext, as root, after you have reviewed the files and the list above (see docs/from-pacemaker.md):\n")
	for i, step := range c.steps(dir) {
		fmt.Fprintf(w, "  %d. %s\n", i+1, strings.ReplaceAll(migrate.Printable(step.text)+step.commands, "\n", "\n       "))
	}
}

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
			`For virtual machines, first add "tolerance: 3s" to the file (see docs/stalls.md):`,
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
	steps = append(steps, newStep("Stop the resources on all nodes at once. Then stop Pacemaker, Corosync, and any SBD or DRBD, and mask their units. What was refused stays down."))
	if c.needsVoter() {
		steps = slices.Insert(steps, c.voterPosition(steps), c.voterStep())
	}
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

// voterPosition puts the step before the outage, unless it needs the disk of SBD.
func (c *cluster) voterPosition(steps []step) int {
	if c.sbdDevice() != "" {
		return len(steps)
	}
	return len(steps) - 1
}

func (c *cluster) voterStep() step {
	const witness = "srrctl node add witness=%s --witness"
	if len(c.nodes) == 1 {
		return newStep("Strict services need three voters. Add two servers or witnesses:", fmt.Sprintf(witness, "ADDRESS"))
	}
	storage := "srrctl quorum set " + strings.Join(names(c.nodes), " ") + " lun="
	if disk := c.sbdDevice(); disk != "" {
		return newStep("Strict services need a third voter. Once SBD runs on no node, its disk can be a storage witness. "+
			"The command refuses a disk that is not blank, and says what it holds; docs/storage-witness.md shows how to clear SBD's header:",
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
