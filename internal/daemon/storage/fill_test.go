package storage

import (
	"strings"
	"testing"

	"srr/internal/api"
	"srr/internal/mirror/server"
)

func TestEmptyDiskWarnsOfFilesInMountPoint(t *testing.T) {
	c := job(api.MirrorCreate, "n1")
	c.nodes = []string{"n1", "n2", "n3"}
	c.spec.Mount = "/srv/data"
	c.Make = "xfs"
	empty := server.Response{Owners: &api.Owners{}}
	withFiles := server.Response{Owners: &api.Owners{}, Unfit: "the mount point is not empty"}
	olderVersion := server.Response{Unfit: "the device is too small"}

	warnings := c.describeFiles([]server.Response{empty, withFiles, olderVersion})
	if len(warnings) != 1 {
		t.Fatalf("the warnings are %q, want only one for n2", warnings)
	}
	const want = "on n2: srrctl mirror create disk --xfs --fill /srv/data --overwrite"
	if !strings.Contains(warnings[0], want) {
		t.Errorf("the warning is %q, want the advice %q", warnings[0], want)
	}
}
