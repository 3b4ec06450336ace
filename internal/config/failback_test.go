package config

import (
	"slices"
	"testing"

	"srr/internal/service"
)

// TestRecoveryKeysAreLive: nodes with and without these keys must compute the same digest.
func TestRecoveryKeysAreLive(t *testing.T) {
	const quorum = "quorum: {voters: {n1: 10.0.0.1, n2: 10.0.0.2, n3: 10.0.0.3}}\n"
	load := func(keys string) *Service {
		inDir(t, head+quorum+"services:\n  a: {addresses: [10.1.0.1], exclusion: strict, "+keys+"}\n")
		return &mustLoad(t).Services[0]
	}
	plain, s := load(""), load("on-stop-failure: fence, failback-delay: never, preflight: [/bin/true, -t]")
	if plain.FenceOnStopFailure || !s.FenceOnStopFailure || s.FailbackDelay != service.NeverFailBack || s.Digest != plain.Digest {
		t.Errorf("got %+v", s.Spec)
	}
	changed := slices.DeleteFunc(live(s), func(p property) bool { return slices.Contains(live(plain), p) })
	want := []property{{"on-stop-failure", "fence"}, {"failback-delay", "never"}, {"preflight", `"/bin/true" "-t"`}}
	if !slices.Equal(changed, want) {
		t.Errorf("a reload changes %v", changed)
	}
}
