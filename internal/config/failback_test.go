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
	without, s := load(""), load("on-stop-failure: fence, failback-delay: never, preflight: [/bin/true, -t]")
	if without.FenceOnStopFailure || !s.FenceOnStopFailure || s.FailbackDelay != service.NeverFailBack || s.Digest != without.Digest {
		t.Errorf("got %+v", s.Spec)
	}
	changed := slices.DeleteFunc(s.plain.live, func(p property) bool { return slices.Contains(without.plain.live, p) })
	want := []property{{"failback-delay", "never"}, {"preflight", `"/bin/true" "-t"`}, {"on-stop-failure", "fence"}}
	if !slices.Equal(changed, want) {
		t.Errorf("a reload changes %v", changed)
	}
}
