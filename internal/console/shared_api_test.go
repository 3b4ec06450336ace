package console

import (
	"bytes"
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"srr/internal/api"
)

func (s *site) postChange(c *http.Client, path string, change api.SharedChange) answer {
	s.Helper()
	body, err := json.Marshal(change)
	if err != nil {
		s.Fatal(err)
	}
	r, err := http.NewRequestWithContext(s.Context(), http.MethodPost, s.url+path, bytes.NewReader(body))
	if err != nil {
		s.Fatal(err)
	}
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set(apiHeader, "1")
	return s.ask(c, r)
}

func TestSharedAPIAdmission(t *testing.T) {
	s, _ := pair(t)
	s.back.API.SetShared(s.fake)
	expect := func(role, prefix string, status int) {
		t.Helper()
		c := s.as(role)
		for _, path := range []string{"history", "documents", "diff", "backup"} {
			if got := s.get(c, prefix+path); got.status != status {
				t.Errorf("%s, %s%s: %d %s", role, prefix, path, got.status, got.body)
			}
		}
		if got := s.postChange(c, prefix+"change", api.SharedChange{Do: api.SharedEnable}); got.status != status {
			t.Errorf("%s, %schange: %d %s", role, prefix, got.status, got.body)
		}
	}
	expect("administrator", "/v1/shared/", http.StatusOK)
	expect("operator", "/v1/shared/", http.StatusForbidden)
	expect("administrator", "/v1/on/n2/shared/", http.StatusForbidden)
	o := s.back
	o.Configurator = nil
	s.begin(o)
	expect("administrator", "/v1/shared/", http.StatusConflict)
}

// TestSharedAPIAudit: a large change passes the console, and the audit trail has neither texts nor tokens.
func TestSharedAPIAudit(t *testing.T) {
	s := newSite(t)
	s.back.API.SetShared(s.fake)
	s.fake.Amend = func(c api.SharedChange, r *api.SharedResult) error {
		r.Join = "hidden"
		if c.Prune {
			return &api.Refusal{Rule: "configuration", Text: "hidden", List: []string{"hidden"}}
		}
		return nil
	}
	c, files := s.as("administrator"), []api.SharedFile{{Name: "db.yaml", Text: strings.Repeat("hidden", 50_000)}}
	for _, change := range []api.SharedChange{{DryRun: true}, {Down: []string{"n3"}}, {Prune: true}} {
		change.Do, change.Files = api.SharedApply, files
		s.postChange(c, "/v1/shared/change", change)
	}
	s.get(c, "/v1/shared/backup")
	lines := strings.Split(strings.TrimSpace(s.deeds.String()), "\n")
	want := []string{"config apply --down n3 db.yaml: accepted: revision 3: apply db", "config apply --prune db.yaml: refused: the definitions are not valid", "cluster backup: accepted: 8 bytes"}
	for i := range want {
		if len(lines) != len(want) || !strings.HasSuffix(lines[i], want[i]) {
			t.Fatalf("got %.300q, want %q", lines, want)
		}
	}
}
