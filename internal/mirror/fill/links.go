package fill

import (
	"fmt"
	"path/filepath"
	"strings"
)

// link is a symbolic link. Its path is relative to the source.
type link struct{ path, target string }

func (l link) staysBelow(mount string) bool {
	if !filepath.IsAbs(l.target) {
		return filepath.IsLocal(filepath.Join(filepath.Dir(l.path), l.target))
	}
	below, err := filepath.Rel(mount, l.target)
	return err == nil && filepath.IsLocal(below)
}

// Warnings names the symbolic links that will lead out of the disk, such as that of a tablespace.
func (j *Job) Warnings() []string {
	var leaving []string
	for _, l := range j.Source.links {
		if !l.staysBelow(j.Mount) {
			leaving = append(leaving, l.path+" -> "+l.target)
		}
	}
	if leaving == nil {
		return nil
	}
	const most = 5
	if len(leaving) > most {
		leaving = append(leaving[:most], fmt.Sprintf("and %d more", len(leaving)-most))
	}
	return []string{"these links lead out of the disk, so their data are not mirrored: " + strings.Join(leaving, ", ")}
}
