package web

import (
	"net/http/httptest"
	"testing"

	"srr/internal/api"
	"srr/internal/api/apitest"
	"srr/internal/identity"
)

// TestNavigationOfPeers: the menu omits pages that are empty without OSPF.
func TestNavigationOfPeers(t *testing.T) {
	v := &visit{snap: apitest.Shop(), user: identity.User{Role: identity.Operator}, r: httptest.NewRequest("GET", "/", nil)}
	all := len(navigation(v))
	v.snap.Medium.Kind = api.MediumPeers
	if left := navigation(v); len(left) != all-len(needOSPF) {
		t.Errorf("of %d pages these are left: %v", all, left)
	}
}
