// Package tokentext encodes the tokens that an operator copies between hosts: a prefix, and in base64 a payload with a
// checksum, which detects a truncated or mistyped token.
package tokentext

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"slices"
	"strings"
)

// The errors of Decode.
var (
	ErrPrefix  = errors.New("the token has another prefix")
	ErrDamaged = errors.New("the token is damaged: check that it was copied completely")
)

const checksumLength = 4

var encoding = base64.RawURLEncoding.Strict()

func checksum(payload []byte) []byte {
	sum := sha256.Sum256(payload)
	return sum[:checksumLength]
}

// Encode returns a token without white space.
func Encode(prefix string, payload []byte) string {
	return prefix + encoding.EncodeToString(slices.Concat(payload, checksum(payload)))
}

// Decode is the inverse of Encode. It ignores white space around the token.
func Decode(prefix, token string) ([]byte, error) {
	text, ok := strings.CutPrefix(strings.TrimSpace(token), prefix)
	if !ok {
		return nil, ErrPrefix
	}
	b, err := encoding.DecodeString(text)
	if err != nil || len(b) < checksumLength {
		return nil, ErrDamaged
	}
	payload := b[:len(b)-checksumLength]
	if !bytes.Equal(b[len(payload):], checksum(payload)) {
		return nil, ErrDamaged
	}
	return payload, nil
}
