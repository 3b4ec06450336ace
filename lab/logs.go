package lab

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
)

// SaveLogs copies the logs of all nodes to DIR/NODE, so that they outlive the lab.
func (l *Lab) SaveLogs(dir string) error {
	var errs []error
	for _, n := range l.topo.Nodes {
		to := filepath.Join(dir, n.Name)
		if err := os.RemoveAll(to); err != nil {
			errs = append(errs, err)
			continue
		}
		errs = append(errs, os.CopyFS(to, os.DirFS(l.Path(n.Name, "log"))))
	}
	if err := errors.Join(errs...); err != nil {
		return fmt.Errorf("save logs: %w", err)
	}
	return nil
}
