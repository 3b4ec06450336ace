package medium

import (
	"errors"
	"fmt"
)

// MaxCertificate is how many bytes of DER the certificate of a key may have, so
// that its record fits like every other.
const MaxCertificate = 1100

// certificateKey is the Key.Service of a certificate record. It is not a valid service name, so it cannot collide.
const certificateKey = "#certificate"

// OfCertificate reports whether k identifies a certificate record.
func (k Key) OfCertificate() bool { return k.Service == certificateKey }

func (w *writer) certificate(der []byte) { w.put(tagCertificate, der) }

func (d *decoder) certificateField(t tag, v []byte) (known bool, err error) {
	if t != tagCertificate {
		return false, nil
	}
	d.certificate = append([]byte(nil), v...)
	return true, nil
}

func checkCertificate(der []byte) error {
	switch {
	case len(der) == 0:
		return errors.New("certificate: empty")
	case len(der) > MaxCertificate:
		return fmt.Errorf("certificate of %d bytes, at most %d", len(der), MaxCertificate)
	}
	return nil
}
