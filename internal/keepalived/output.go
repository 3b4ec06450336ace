package keepalived

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"srr/internal/base/atomicfile"
)

// Write puts the files of each node into dir/NAME. Unless replace is set, it writes
// nothing if one of them exists. Only their owner can read them, because commands are in them.
func (r *Result) Write(dir string, replace bool) error {
	for _, n := range r.Nodes {
		for _, f := range n.Files {
			path := filepath.Join(dir, n.Name, f.Name)
			switch _, err := os.Lstat(path); {
			case err == nil && !replace:
				return fmt.Errorf("%s exists, so nothing was written: --force replaces it, --output names another directory", path)
			case err != nil && !errors.Is(err, fs.ErrNotExist):
				return err
			}
		}
	}
	for _, n := range r.Nodes {
		for _, f := range n.Files {
			path := filepath.Join(dir, n.Name, f.Name)
			if err := f.write(path); err != nil {
				return fmt.Errorf("write %s: %w", path, err)
			}
		}
	}
	return nil
}

func (f File) write(path string) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	dir, err := os.OpenRoot(filepath.Dir(path))
	if err != nil {
		return err
	}
	defer dir.Close()
	mode := fs.FileMode(0o600)
	if f.Program {
		mode = 0o700
	}
	return atomicfile.WriteFile(dir, filepath.Base(path), []byte(f.Text), mode)
}

var headings = map[Kind]string{
	LeftOut:  "Not imported:",
	Ignored:  "Not imported, and ignored by keepalived too:",
	Changed:  "Imported, with a difference:",
	Needless: "Not needed with srrd:",
}

// Report prints the files written into dir, the statements that were not imported, and the next steps.
func (r *Result) Report(w io.Writer, dir string) {
	for _, n := range r.Nodes {
		fmt.Fprintf(w, "%s, from %s: %s (%s)\n", n.Name, printable(n.From), count(len(n.Services), "service"), strings.Join(n.Services, ", "))
		for _, f := range n.Files {
			fmt.Fprintf(w, "  %s\n", filepath.Join(dir, n.Name, f.Name))
		}
	}
	for i, note := range r.Notes {
		if i == 0 || note.Kind != r.Notes[i-1].Kind {
			fmt.Fprintf(w, "\n%s\n", headings[note.Kind])
		}
		fmt.Fprintf(w, "  %s: %s\n", note.Place, note.Text)
	}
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
