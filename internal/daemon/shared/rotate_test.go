package shared

import (
	"strings"
	"testing"

	"srr/internal/api"
	"srr/internal/sharedconfig"
)

// TestRotationWarnsOfTokens: a token pins the CA, so the host that uses it later suspects an attack.
func TestRotationWarnsOfTokens(t *testing.T) {
	v, result := &sharedconfig.View{Trust: threeVoters().trust}, &api.SharedResult{}
	v.Trust.Member("n3").TLSKey = nil
	_, err := rotateCA(func() ([]byte, error) { return []byte{1}, nil })(v, nil, result)
	if err != nil || len(result.Warnings) != 1 || !strings.HasSuffix(result.Warnings[0], "srrctl node replace n3") {
		t.Errorf("%q, %v", result.Warnings, err)
	}
}
