package storagewitness

import (
	"bytes"
	"math/rand/v2"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"srr/internal/lease"
)

var cluster = Cluster{Name: "main"}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newPool(t *testing.T, start Starter) *Pool {
	p := NewPool(start)
	t.Cleanup(p.Close)
	return p
}

func content(t *testing.T, path string) []byte {
	t.Helper()
	b, err := os.ReadFile(path)
	must(t, err)
	return b
}

func wantText(t *testing.T, got any, want string) {
	t.Helper()
	text, _ := got.(string)
	if err, is := got.(error); is {
		text = err.Error()
	}
	if !strings.Contains(text, want) || want == "" && text != "" {
		t.Errorf("got %q, want %q", text, want)
	}
}

// exercise takes blank storage through its life. The pools are two servers, and reach it at their own paths.
func exercise(t *testing.T, a, b *Pool, pathA, pathB string) {
	ctx := t.Context()
	must(t, a.Check(ctx, cluster, pathA))
	wantText(t, a.Perform(ctx, cluster, lease.StorageRequest{Device: pathA}).Fault, "has not been initialised yet")
	created := a.Perform(ctx, cluster, lease.StorageRequest{Number: 7, Device: pathA, Create: true})
	id := created.StorageID
	if created.Fault != "" || created.Number != 7 || id == (lease.StorageID{}) {
		t.Fatalf("%+v", created)
	}
	const last = lease.StorageBlocks - 1
	for _, text := range []string{"a long first text", "second"} {
		wantText(t, a.Perform(ctx, cluster, lease.StorageRequest{Device: pathA, StorageID: id, WriteAt: last, Write: []byte(text)}).Fault, "")
		resp := b.Perform(ctx, cluster, lease.StorageRequest{Device: pathB, Create: true, Read: []int{0, last - 1, last}})
		if got := string(bytes.Join(resp.Blocks, []byte("|"))); got != "||"+text || resp.StorageID != id {
			t.Fatalf("%q, %+v", got, resp)
		}
	}
	before := content(t, pathA)
	write := lease.StorageRequest{Device: pathA, Create: true, StorageID: id, Write: []byte("x")}
	wantText(t, a.Perform(ctx, Cluster{Name: "other"}, write).Fault, `is the witness of the cluster "main"`)
	write.WriteAt = lease.StorageBlocks
	wantText(t, a.Perform(ctx, cluster, write).Fault, "exceeds the area")
	write.WriteAt = 0
	write.StorageID[0]++
	wantText(t, a.Perform(ctx, cluster, write).Fault, "was not written")
	must(t, b.Check(ctx, cluster, pathB))
	if !bytes.Equal(before, content(t, pathA)) {
		t.Error("a refused request has written")
	}
}

func TestFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "witness")
	exercise(t, newPool(t, PlainFiles), newPool(t, PlainFiles), path, path)
	first := content(t, path)
	must(t, createFile(path, "main")) // a creator that was slow
	info, err := os.Stat(path)
	must(t, err)
	files, _ := os.ReadDir(filepath.Dir(path))
	if info.Mode() != 0o600 || info.Size() != areaSize || len(files) != 1 || !bytes.Equal(first, content(t, path)) {
		t.Errorf("mode %v, size %d, files %v, or the content has changed", info.Mode(), info.Size(), files)
	}
}

func TestOtherDataIsKept(t *testing.T) {
	const size = 4 << 20
	later := encodeHeader(newID(), "main")
	later[formatAt+1]++
	for _, c := range []struct {
		size, at   int
		data, want string
	}{
		{size, 1080, "\x53\xef", "holds other data: check"},
		{size, areaSize - 1, "x", "holds other data: check"},
		{size, areaSize, vmfsMagic, "holds other data: check"},
		{size, size - 512, "EFI PART", "in its last MiB"},
		{size, 0, sbdMagic, "SBD"},
		{size, 0, string(later), "has format 2"},
		{size, 0, string(encodeHeader(newID(), "main")[:512]), "damaged header"},
		{areaSize - 1, 0, "", "needs 1 MiB"},
	} {
		path, data := filepath.Join(t.TempDir(), "f"), make([]byte, c.size)
		copy(data[c.at:], c.data)
		must(t, os.WriteFile(path, data, 0o600))
		p := newPool(t, PlainFiles)
		wantText(t, p.Check(t.Context(), cluster, path), c.want)
		wantText(t, p.Perform(t.Context(), cluster, lease.StorageRequest{Device: path, Create: true, Write: []byte("x")}).Fault, c.want)
		if !bytes.Equal(data, content(t, path)) {
			t.Errorf("%s: it was overwritten", c.want)
		}
	}
}

func TestHeaderDetectsDamage(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		b := encodeHeader(lease.StorageID{1}, "main")
		at := random.IntN(1 << random.IntN(13))
		b[at] ^= byte(1 + random.IntN(255))
		if _, err := decodeHeader(b, "main"); err == nil {
			t.Fatalf("a change of byte %d was accepted", at)
		}
	}
}

func TestMounts(t *testing.T) {
	c := &Cluster{Addresses: map[netip.Addr]string{netip.MustParseAddr("198.51.100.1"): "the address of service nfs"}}
	for mounted, want := range map[string]string{
		"nfs4 nas:/w rw,vers=4.2,hard,clientaddr=127.0.0.1,addr=198.51.100.7": "",
		"cifs //nas/w rw,vers=3.1.1,cache=strict,addr=198.51.100.7":           "",
		"smb3 //nas/w rw,cache=none":                                          "",
		"cifs //nas/w rw,cache=loose":                                         "cache=loose",
		"cifs //nas/w rw,cache=singleclient":                                  "cache=singleclient",
		"cifs //nas/w rw,cache=strict,nostrictsync":                           "nostrictsync",
		"nfs nas:/w rw,fsc=a":                                                 "fsc",
		"nfs nas:/w ro":                                                       "read-only",
		"nfs nas:/w rw,addr=198.51.100.1":                                     "the address of service nfs",
		"nfs nas:/w rw,addr=127.0.0.1":                                        "an address of this server",
		"ext4 /dev/sda1 rw":                                                   "type ext4",
	} {
		table := "4 1 8:1 / / rw - xfs /dev/sda2 rw\n44 4 0:50 / /mnt/a\\040b rw,relatime shared:3 - " + mounted + "\n"
		wantText(t, findMount(table, "44").check(c), want)
	}
}

// TestLayers uses a copy of the structure of sysfs.
func TestLayers(t *testing.T) {
	root := t.TempDir()
	for path, text := range map[string]string{
		"host2/session3/block/sdb/sdb1/partition": "1", "connection3:0/persistent_address": "198.51.100.1\n", "drbd0/dev": "",
	} {
		must(t, os.MkdirAll(filepath.Dir(filepath.Join(root, path)), 0o700))
		must(t, os.WriteFile(filepath.Join(root, path), []byte(text), 0o600))
	}
	for upper, lower := range map[string]string{"dm-0": "host2/session3/block/sdb/sdb1", "dm-1": "drbd0"} {
		must(t, os.MkdirAll(filepath.Join(root, upper, "slaves"), 0o700))
		must(t, os.Symlink(filepath.Join(root, lower), filepath.Join(root, upper, "slaves", "lower")))
	}
	own := &Cluster{Addresses: map[netip.Addr]string{netip.MustParseAddr("198.51.100.1"): "the address of server n2"}}
	wantText(t, checkLayers(layers(root+"/dm-0"), root, &cluster), "")
	wantText(t, checkLayers(layers(root+"/dm-0"), root, own), "the address of server n2")
	wantText(t, checkLayers(layers(root+"/dm-1"), root, &cluster), "lies on drbd0")
}

func TestRiskyMounts(t *testing.T) {
	for _, c := range []struct {
		kind, options string
		isCheck       bool
		want          string
	}{
		{kind: "nfs4", options: "vers=4.2", isCheck: true},
		{kind: "nfs", options: "vers=3", isCheck: true},
		{kind: "nfs4", options: "vers=4.0", want: "vers=4.1 or later"},
		{kind: "cifs", options: "cache=none", want: "with nolease"},
		{kind: "cifs", options: "cache=none,nolease"},
		{kind: "cifs", options: "cache=none,nolease", isCheck: true, want: "has not been tested"},
	} {
		got := mount{kind: c.kind, options: strings.Split(c.options, ",")}.risk(c.isCheck)
		if (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%+v: the risk is %q, want %q", c, got, c.want)
		}
	}
}
