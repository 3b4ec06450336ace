package shared

import (
	"bytes"
	"fmt"
	"slices"
	"sync"

	"srr/internal/api"
	"srr/internal/sharedconfig"
	"srr/internal/sharedconfig/authority"
	"srr/internal/sharedconfig/history"
)

// generator returns a function that creates one new CA, however often it is called. A dry run creates none.
func (s *Shared) generator(dryRun bool) func() ([]byte, error) {
	return sync.OnceValues(func() ([]byte, error) {
		if dryRun {
			return s.replica.View().Trust.Authority.Issuer, nil
		}
		return authority.Generate(s.host.Config().Paths.PKI, s.host.Config().Cluster)
	})
}

const reissueUsers = "issue new ones with srrctl ca issue user NAME --role ROLE, and give clients and browsers the new ca.crt"

func rotateCA(generate func() ([]byte, error)) builder {
	return func(v *sharedconfig.View, _ *situation, result *api.SharedResult) (*sharedconfig.Change, error) {
		issuer, err := generate()
		t := v.Trust.Clone()
		t.Authority = history.Authority{Generation: t.Authority.Generation + 1, Issuer: issuer, Accepted: slices.Insert(t.Authority.Accepted, 0, issuer)}
		result.Effects = []string{
			"members renew their certificates by themselves",
			"user certificates of the former CA stay valid until srrctl ca rotate --finish; before that, " + reissueUsers,
		}
		if len(v.Trust.Authority.Accepted) > 1 {
			result.Warnings = []string{"a rotation is already in progress, and this creates yet another CA; to end that rotation, run srrctl ca rotate --finish instead"}
		}
		for _, m := range t.Members {
			if m.Vacant() {
				result.Warnings = append(result.Warnings, "the join token of "+m.Name+" ends; for a new one, run srrctl node replace "+m.Name)
			}
		}
		return &sharedconfig.Change{Summary: "create a new CA", Trust: t}, err
	}
}

func (s *Shared) finishRotation(v *sharedconfig.View, _ *situation, result *api.SharedResult) (*sharedconfig.Change, error) {
	t := v.Trust.Clone()
	if len(t.Authority.Accepted) <= 1 {
		result.Text = "no rotation is in progress"
		return nil, nil
	}
	keepers := slices.DeleteFunc(s.statuses(), func(m sharedconfig.Status) bool {
		head := v.Entry(m.Head)
		if m.Name == s.host.Config().Name {
			m.HasCA = s.ca.HasKey()
		}
		return !m.Reachable || !m.HasCA || head == nil || !bytes.Equal(v.Log.Trust(head).Authority.Issuer, t.Authority.Issuer)
	})
	if needed := min(2, len(t.Servers())); len(keepers) < needed {
		return nil, refuse("ca", "bring another server back, or try again in a few seconds", "%d of the %d required servers have the key of the new CA", len(keepers), needed)
	}
	t.Authority = history.Authority{Generation: t.Authority.Generation + 1, Issuer: t.Authority.Issuer, Accepted: [][]byte{t.Authority.Issuer}}
	result.Warnings = []string{"user certificates of the former CA end: " + reissueUsers}
	return &sharedconfig.Change{Summary: "stop accepting the former CA", Trust: t}, nil
}

// maxListed bounds the revisions that the removal of a compromised server lists.
const maxListed = 20

// compromised adds the replacement of the CA to the removal of a member, unless that never had its key.
func compromised(v *sharedconfig.View, c *sharedconfig.Change, name string, generate func() ([]byte, error), result *api.SharedResult) error {
	c.Summary += " as compromised"
	if v.Trust.Member(name).Witness() {
		return nil
	}
	issuer, err := generate()
	c.Trust.Authority = history.Authority{Generation: c.Trust.Authority.Generation + 1, Issuer: issuer, Accepted: [][]byte{issuer}}
	signed := slices.DeleteFunc(slices.Clone(v.Entries()), func(e *history.Entry) bool { return e.Author != name })
	if older := len(signed) - maxListed; older > 0 {
		signed, result.Effects = signed[older:], append(result.Effects, fmt.Sprintf("%s has signed %d earlier revisions; see srrctl config history", name, older))
	}
	for _, e := range signed {
		result.Effects = append(result.Effects, fmt.Sprintf("review revision %d, which %s has signed: %s", e.Number, name, e.Summary))
	}
	result.Warnings = append(result.Warnings,
		"the CA is replaced, so all user certificates and tokens end: "+reissueUsers,
		"power "+name+" off: it may go on running services",
		"if the intruder may have changed the configuration, reinstall every server and restore an earlier backup")
	return err
}

// exposed returns the former servers that have had the key of a CA which is still accepted.
func exposed(v *sharedconfig.View) (names []string) {
	accepted := func(issuer []byte) bool {
		return slices.ContainsFunc(v.Trust.Authority.Accepted, func(der []byte) bool { return bytes.Equal(der, issuer) })
	}
	for _, e := range v.Entries() {
		if len(e.Revoked) == 0 || !slices.ContainsFunc(e.Base().Authority().Accepted, accepted) {
			continue
		}
		for _, m := range e.Revoked {
			if !m.Witness() && !slices.Contains(names, m.Name) {
				names = append(names, m.Name)
			}
		}
	}
	return names
}
