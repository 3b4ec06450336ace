package keepalived

import (
	"fmt"
	"io"
	"path/filepath"
	"strings"

	"srr/internal/migrate"
)

// Write puts the files of each node into dir/NAME. Unless replace is set, it writes
// nothing if one of them exists. Only their owner can read them, because commands are in them.
func (r *Result) Write(dir string, replace bool) error {
	var files []File
	for _, n := range r.Nodes {
		for _, f := range n.Files {
			f.Name = filepath.Join(n.Name, f.Name)
			files = append(files, f)
		}
	}
	return migrate.Write(dir, files, replace)
}

// Report prints the files written into dir, the statements that were not imported, and the next steps.
func (r *Result) Report(w io.Writer, dir string) {
	for _, n := range r.Nodes {
		fmt.Fprintf(w, "%s, from %s: %s (%s)\n", n.Name, migrate.Printable(n.From), migrate.Count(len(n.Services), "service"), strings.Join(n.Services, ", "))
		for _, f := range n.Files {
			fmt.Fprintf(w, "  %s\n", filepath.Join(dir, n.Name, f.Name))
		}
	}
	migrate.PrintNotes(w, r.Notes, "keepalived")
	var peers []string
	for _, p := range r.Peers {
		peers = append(peers, p.Name+"="+strings.Join(p.addresses(), "+"))
	}
	fmt.Fprintf(w, `
Next, as root, after you have reviewed the files and the list above:
  1. Copy only srr.yaml from %[1]s to %[2]s of each node, and add the line "shared: true".
     It has no services, so keepalived is not disturbed.
  2. On %[3]s:
       srrd init --yes --shared --peers %[4]s
       systemctl enable --now srrd
     On each other node run the srrctl join command that this prints. Check that all nodes are up:
       srrctl status
  3. On each node, the backups first and the master last, with its copy of %[1]s:
       srrd switch-over %[1]s
     This installs the other files, adopts the addresses in place, and stops keepalived.
  4. On one node, share the services:
       srrctl config import
     Then delete %[5]s on each node, and run srrctl reload-config.
`, filepath.Join(dir, "NODE"), installed, r.Peers[0].Name, strings.Join(peers, ","), filepath.Join(installed, servicesFile))
}
