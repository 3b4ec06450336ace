package process

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"srr/internal/agent"
)

// BaseEnv is the environment of every program, with DefaultPath if path is empty.
func BaseEnv(path string) []string {
	return []string{"PATH=" + cmp.Or(path, DefaultPath), "LANG=C.UTF-8", "HOME=/"}
}

// environment is the complete environment of a primitive; it inherits nothing from the daemon.
func (s *Service) environment(req agent.Request, result string) []string {
	return slices.Concat(BaseEnv(s.host.Path), []string{
		"SRR_PRIMITIVE=" + req.Primitive.String(),
		"SRR_ROUTER_ID=" + sanitize(req.Env.RouterID),
		"SRR_PEERS=" + sanitize(strings.Join(req.Env.Peers, " ")),
		"SRR_GROUP=" + sanitize(req.Env.Group),
		"SRR_REASON=" + sanitize(req.Env.Reason),
		"SRR_PEER=" + sanitize(req.Env.Peer),
		"SRR_RESULT=" + result,
	}, s.Identity(req.Env))
}

// Identity is the part of the environment that identifies the service and the node.
func (s *Service) Identity(env agent.Env) []string {
	addresses := make([]string, len(env.Addresses))
	for i, a := range env.Addresses {
		addresses[i] = a.WithZone("").String()
	}
	return []string{
		"SRR_SERVICE=" + s.name,
		"SRR_ADDRESSES=" + strings.Join(addresses, " "),
		"SRR_NODE=" + sanitize(env.Node),
		"SRR_EPOCH=" + epoch(env.Epoch),
	}
}

// epoch formats an epoch; empty for 0.
func epoch(e uint64) string {
	if e == 0 {
		return ""
	}
	return strconv.FormatUint(e, 10)
}

// sanitize replaces metacharacters of make and of the shell: a Makefile that writes $(SRR_REASON) pastes the value into
// a shell's command line, and make itself expands a `$` in it.
func sanitize(s string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case r >= 'a' && r <= 'z', r >= 'A' && r <= 'Z', r >= '0' && r <= '9',
			strings.ContainsRune(" .,:/_-+@=", r):
			return r
		}
		return '_'
	}, s)
}
