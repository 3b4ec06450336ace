package server

import (
	"crypto/aes"
	"crypto/cipher"

	"srr/internal/mirror"
	"srr/internal/mirror/disk"
)

// checksums returns the GMAC of each block. The key is random and known only to the nodes, so an attacker cannot craft
// colliding blocks, and two different blocks collide with a probability of about 2^-120. GMAC is several times as fast
// as SHA-256. The nonce may repeat because the checksums travel only inside TLS, and authenticate nothing.
func checksums(key [16]byte, data []byte) ([]mirror.Sum, error) {
	block, err := aes.NewCipher(key[:])
	if err != nil {
		return nil, err
	}
	gcm, err := cipher.NewGCM(block)
	if err != nil {
		return nil, err
	}
	sums, nonce := make([]mirror.Sum, len(data)/mirror.BlockSize), make([]byte, gcm.NonceSize())
	for i := range sums {
		if b := data[i*mirror.BlockSize:][:mirror.BlockSize]; !disk.IsZero(b) {
			gcm.Seal(sums[i][:0], nonce, nil, b)
		}
	}
	return sums, nil
}
