package filescan

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"syscall"

	"srr/internal/drift"
)

// hostSpecific are the paths that differ between identical installations. /run has generated units and SRR's drop-ins.
var hostSpecific = []string{
	"/run", "/var/run", "/dev", "/proc", "/sys", "/var/log", "/etc/srr",
	"/etc/hostname", "/etc/hosts", "/etc/machine-id", "/etc/resolv.conf", "/etc/fstab", "/etc/crypttab",
	"/etc/krb5.keytab", "/etc/passwd", "/etc/group", "/etc/shadow", "/etc/gshadow",
	"/etc/ssl/certs/ssl-cert-snakeoil.pem", "/etc/ssl/private/ssl-cert-snakeoil.key",
}

// leftovers are the names that tools leave in a directory.
var leftovers = []string{".git", ".*.swp", "*.dpkg-*", "*.ucf-*", "*.rpmnew", "*.rpmsave"}

var (
	errTooMany  = fmt.Errorf("it exceeds the limit of %d files for a service", drift.MaxEntries)
	errTooLarge = fmt.Errorf("it exceeds the limit of %d MiB for a service", drift.MaxBytes>>20)
	errLoop     = errors.New("it is a loop of symbolic links")
	errLeftOut  = errors.New("it is left out on purpose")
)

// usage is what counts against the limits.
type usage struct {
	entries int
	bytes   int64
}

func (u usage) excess() error {
	switch {
	case u.entries > drift.MaxEntries:
		return errTooMany
	case u.bytes > drift.MaxBytes:
		return errTooLarge
	}
	return nil
}

// tree lists what one pattern covers, without reading any file.
type tree struct {
	*scan
	isDeclared bool // the key files has the pattern
	leftOut    []string
	total      usage // with the earlier trees
	items      []item
}

// addTree adds what a pattern covers, and returns the contents of its files. A tree beyond the limits is skipped as a
// whole: the nodes would cut it at different places.
func (sc *scan) addTree(pattern string, isEnvironment bool) (contents []content) {
	t := &tree{scan: sc, total: sc.used, leftOut: slices.Concat(sc.storage, sc.Spec.Exclude)}
	t.isDeclared = slices.Contains(sc.Spec.Include, pattern)
	if !drift.Covers(hostSpecific, pattern) {
		t.leftOut = append(t.leftOut, hostSpecific...)
	}
	top := pattern
	if drift.HasWildcard(path.Base(pattern)) {
		top = path.Dir(pattern)
		t.visitMatches(top, path.Base(pattern))
	} else {
		t.visit(t.resolve(pattern, "/", pattern), nil)
	}
	if err := t.total.excess(); err != nil {
		sc.result.Entries[top] = skipped(err)
		return nil
	}
	sc.used = t.total
	for i := range t.items {
		it := &t.items[i]
		entry, c := sc.examine(it, isEnvironment)
		isKnown := sc.result.Entries[it.name].Type != ""
		if !isKnown || !errors.Is(it.err, errLeftOut) { // another tree may name it directly
			sc.result.Entries[it.name] = entry
		}
		contents = append(contents, c)
	}
	return contents
}

func (t *tree) visitMatches(name, pattern string) {
	dir := t.resolve(name, "/", name)
	if dir.is(syscall.S_IFDIR) {
		dir.err = t.visitChildren(dir, pattern, nil)
	}
	if dir.err != nil {
		t.visit(dir, nil)
	}
}

// visit lists an item, and all below it. Above has the real paths of the directories that lead to it.
func (t *tree) visit(it item, above []string) {
	if errors.Is(it.err, syscall.ENOENT) || errors.Is(it.err, syscall.ENOTDIR) {
		return
	}
	if _, isCounted := t.result.Entries[it.name]; !isCounted {
		t.total.entries++
		if it.is(syscall.S_IFREG) {
			t.total.bytes += min(it.stat.Size, drift.MaxBytes+1)
		}
	}
	leadsBack := func(dir string) bool { return drift.Covers([]string{it.real}, dir) }
	switch {
	case !it.is(syscall.S_IFDIR):
	case slices.ContainsFunc(above, leadsBack):
		it.err = errLoop
	default:
		it.err = t.visitChildren(it, "*", append(above, it.real))
	}
	t.items = append(t.items, it)
}

func (t *tree) visitChildren(dir item, pattern string, above []string) error {
	names, err := t.readDirectory(dir.real)
	for _, base := range names {
		if t.total.excess() != nil {
			break
		}
		name := path.Join(dir.name, base)
		isWanted := drift.Matches([]string{pattern}, base) && !drift.Matches(leftovers, base)
		if isWanted && !drift.Matches(t.Spec.Exclude, name) {
			t.visit(t.resolve(name, dir.real, base), above)
		}
	}
	return err
}

// examine returns the entry of an item, and the content if it is a file.
func (sc *scan) examine(it *item, isEnvironment bool) (drift.Entry, content) {
	switch {
	case it.err != nil:
		return skipped(it.err), content{}
	case it.is(syscall.S_IFLNK):
		return drift.Entry{Type: drift.Link, Digest: digestOf(it.real)}, content{}
	case it.is(syscall.S_IFDIR):
		return drift.Entry{Type: drift.Directory, Attributes: sc.attributes(&it.stat)}, content{}
	case it.is(syscall.S_IFIFO):
		return skipped(errors.New("it is a FIFO")), content{}
	case !it.is(syscall.S_IFREG):
		return skipped(errors.New("it is a socket or a device")), content{}
	}
	c, err := sc.contentOf(it, isEnvironment)
	if err != nil {
		return skipped(err), c
	}
	modified := it.stat.Mtim.Nano() / 1e6
	return drift.Entry{Type: drift.File, Digest: c.digest, Attributes: sc.attributes(&it.stat), Modified: modified}, c
}

func skipped(why error) drift.Entry {
	if errors.Is(why, errLeftOut) {
		return drift.Entry{Type: drift.Skipped}
	}
	return drift.Entry{Type: drift.Skipped, Fault: why.Error()}
}
