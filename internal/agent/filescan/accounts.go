package filescan

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os/exec"
	"os/user"
	"path"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"srr/internal/agent"
	"srr/internal/drift"
)

const (
	// maxSystemID is the highest ID that packages give to the users of their services.
	maxSystemID = 999
	// directoryTTL is how long the answer of a directory service such as LDAP is reused.
	directoryTTL = 5 * time.Minute
	// notFound is the exit code of getent for an unknown name.
	notFound = 2
)

// accounts caches users and groups while /etc/passwd and /etc/group are unchanged.
type accounts struct {
	versions [2]stamp
	expires  time.Time               // zero: all answers are from those files
	owners   map[[2]uint32][2]string // the names of a UID and a GID
	entries  map[string]drift.Entry  // as in a manifest; zero: there is no such account
}

func (sc *scan) expireAccounts() {
	users, _ := sc.lstat("/etc/passwd") // a missing file has the zero version
	groups, _ := sc.lstat("/etc/group")
	versions := [2]stamp{stampOf(&users), stampOf(&groups)}
	a := &sc.accounts
	hasExpired := !a.expires.IsZero() && time.Now().After(a.expires)
	if a.owners == nil || a.versions != versions || hasExpired {
		*a = accounts{versions: versions, owners: map[[2]uint32][2]string{}, entries: map[string]drift.Entry{}}
	}
}

// attributes describes owner and mode. It uses names, since the IDs depend on the order in which packages were installed.
func (sc *scan) attributes(st *syscall.Stat_t) string {
	ids := [2]uint32{st.Uid, st.Gid}
	names, known := sc.accounts.owners[ids]
	if !known {
		names = [2]string{fmt.Sprint(st.Uid), fmt.Sprint(st.Gid)}
		if u, err := user.LookupId(names[0]); err == nil {
			names[0] = u.Username
		}
		if g, err := user.LookupGroupId(names[1]); err == nil {
			names[1] = g.Name
		}
		sc.accounts.owners[ids] = names
	}
	if st.Uid != 0 && st.Uid <= maxSystemID {
		sc.owners[names[0]] = true
	}
	return fmt.Sprintf("owner %s:%s and mode %04o", names[0], names[1], st.Mode&0o7777)
}

// addAccounts adds the users and groups of the units. A program that drops its privileges itself, like Debian's
// PostgreSQL, has no User=. The owners of its files then take that place.
func (sc *scan) addAccounts() {
	hasUser := false
	for i := range sc.units {
		u := &sc.units[i]
		hasUser = hasUser || u.User != ""
		sc.addAccount("user", u.User)
		sc.addAccount("group", u.Group)
	}
	if sc.Spec.HasDisk && !hasUser {
		for i := range sc.units {
			sc.inferOwners(&sc.units[i])
		}
		for _, name := range slices.Sorted(maps.Keys(sc.owners)) {
			sc.addAccount("user", name)
		}
	}
}

// inferOwners notes the local user that has the name of a unit, and the owner of its directory in /run.
func (sc *scan) inferOwners(u *agent.Files) {
	if _, err := user.Lookup(u.Name); err == nil {
		sc.owners[u.Name] = true
	}
	if dir := path.Dir(u.PIDFile); path.Dir(dir) == "/run" && sc.table[dir] == nil {
		if st, err := sc.lstat(dir); err == nil {
			sc.attributes(&st) // notes the owner
		}
	}
}

func (sc *scan) addAccount(kind, name string) {
	if _, err := strconv.Atoi(name); err == nil || name == "" { // a number needs no account
		return
	}
	key := kind + " " + name
	entry, known := sc.accounts.entries[key]
	if !known {
		sc.begin(key)
		entry = sc.lookUp(kind, name)
		sc.accounts.entries[key] = entry
	}
	if !sc.Spec.HasDisk {
		entry.Attributes = ""
	}
	sc.result.Implied = append(sc.result.Implied, key)
	if entry.Type != "" {
		sc.result.Entries[key] = entry
	}
}

func (sc *scan) lookUp(kind, name string) drift.Entry {
	if kind == "user" {
		if u, err := user.Lookup(name); err == nil {
			return userEntry(u.Uid, u.Gid)
		}
		return sc.askDirectory("passwd", name)
	}
	if g, err := user.LookupGroup(name); err == nil {
		return groupEntry(g.Gid)
	}
	return sc.askDirectory("group", name)
}

// askDirectory looks for an account that is not in the local files. srrd is linked statically, and has no NSS.
func (sc *scan) askDirectory(database, name string) drift.Entry {
	sc.accounts.expires = time.Now().Add(directoryTTL)
	ctx, cancel := context.WithTimeout(sc.ctx, Timeout/2)
	defer cancel()
	cmd := exec.CommandContext(ctx, "getent", "--", database, name)
	out, err := cmd.Output()
	fields := strings.Split(string(out), ":") // name, password, ID, and a user's GID or a group's members
	switch {
	case cmd.ProcessState.ExitCode() == notFound:
		return drift.Entry{}
	case err != nil:
		return skipped(fmt.Errorf("run getent: %w", err))
	case len(fields) < 4:
		return skipped(errors.New("the output of getent has no ID"))
	case database == "group":
		return groupEntry(fields[2])
	}
	return userEntry(fields[2], fields[3])
}

func userEntry(uid, gid string) drift.Entry {
	return drift.Entry{Type: drift.Account, Attributes: "UID " + uid + " and GID " + gid}
}

func groupEntry(gid string) drift.Entry {
	return drift.Entry{Type: drift.Account, Attributes: "GID " + gid}
}
