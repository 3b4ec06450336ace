package apiserver

import (
	"strings"
	"testing"

	"srr/internal/api"
)

func TestOnlyRootConsentsToARestore(t *testing.T) {
	for from, isRefused := range map[string]bool{fromSocket: false, "192.0.2.9:50000": true} {
		ctx := WithCaller(t.Context(), Caller{Name: "admin", From: from})
		_, err := new(Server).changeMirror(ctx, &api.MirrorChange{Do: api.MirrorRestore, Service: "disk"})
		if got := err != nil && strings.Contains(err.Error(), "only root"); got != isRefused {
			t.Errorf("a caller from %s gets %v; want a refusal for lack of root: %t", from, err, isRefused)
		}
	}
}

func TestRemoteUsersCannotFillADisk(t *testing.T) {
	ctx := WithCaller(t.Context(), Caller{Name: "admin", From: "192.0.2.9:50000"})
	c := api.MirrorChange{Do: api.MirrorFill, Service: "disk", Fill: &api.Fill{Step: api.FillStepPlan}}
	if _, err := new(Server).changeMirror(ctx, &c); err == nil || !strings.Contains(err.Error(), "only root") {
		t.Errorf("got %v, want a refusal for lack of root", err)
	}
}
