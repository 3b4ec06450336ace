package tokentext

import (
	"errors"
	"testing"
)

// token is the payload "secret". Released versions print and parse this encoding.
const token = "srr-test-1.c2VjcmV0K7gNUw"

func TestEncode(t *testing.T) {
	if got := Encode("srr-test-1.", []byte("secret")); got != token {
		t.Errorf("got %s, want %s", got, token)
	}
}

func TestDecodeIgnoresSurroundingSpace(t *testing.T) {
	payload, err := Decode("srr-test-1.", " "+token+"\r\n")
	if err != nil {
		t.Fatalf("got %v, want no error", err)
	}
	if string(payload) != "secret" {
		t.Errorf("got the payload %q, want secret", payload)
	}
}

func TestDecodeRefuses(t *testing.T) {
	refused := map[string]error{"srr-other-1.c2VjcmV0K7gNUw": ErrPrefix, "srr-test-1.c2VjcmV1K7gNUw": ErrDamaged}
	for end := len("srr-test-1."); end < len(token); end++ {
		refused[token[:end]] = ErrDamaged
	}
	for text, want := range refused {
		if _, err := Decode("srr-test-1.", text); !errors.Is(err, want) {
			t.Errorf("%s: got %v, want %v", text, err, want)
		}
	}
}
