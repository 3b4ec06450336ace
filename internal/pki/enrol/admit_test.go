package enrol

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"net/http"
	"strings"
	"testing"

	"srr/internal/identity"
	"srr/internal/pki/ca"
)

func TestAdmit(t *testing.T) {
	o, welcome := newCAHost(t), bytes.Repeat([]byte{7}, MaxWelcome)
	verdicts, pins := make(chan error, 2), make(chan identity.Pin, 2)
	verdicts <- errors.New("n3 is unreachable")
	verdicts <- nil
	o.server.Config.Handler.(*http.ServeMux).Handle("POST "+Path, &Handler{
		Dir: o.dir, Log: slog.New(slog.DiscardHandler),
		Admit: func(_ context.Context, _ ca.Node, pin identity.Pin) ([]byte, error) {
			c, err := ca.Open(o.dir) // it is not locked
			if err != nil {
				return nil, err
			}
			c.Close()
			pins <- pin
			return welcome, <-verdicts
		},
	})
	token := o.token(t, ca.Node{Name: "n2", RouterID: 2})
	wrong := token
	wrong.Secret[0]++
	if _, err := Join(t.Context(), wrong); err == nil || len(pins) > 0 {
		t.Fatalf("a wrong secret: %v, %d calls", err, len(pins))
	}
	if _, err := Join(t.Context(), token); err == nil || !strings.Contains(err.Error(), "n3 is unreachable") {
		t.Fatalf("a refusal: %v", err)
	}
	<-pins
	e, err := Join(t.Context(), token)
	if err != nil || !bytes.Equal(e.Welcome, welcome) {
		t.Fatalf("the same token again: %v, a welcome of %d bytes", err, len(e.Welcome))
	}
	if pin := <-pins; pin.Name != "n2" || !bytes.Equal(pin.TLSKey, e.Certificates.TLS.RawSubjectPublicKeyInfo) || !bytes.Equal(pin.RecordKey, e.Keys.Public().Records) {
		t.Errorf("pin %+v", pin)
	}
	if _, err := Join(t.Context(), token); err == nil {
		t.Error("the token is not spent")
	}
}
