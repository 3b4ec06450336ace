package enrol

import (
	"bytes"
	"context"
	"encoding/json"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"srr/internal/pki/ca"
	"srr/internal/pki/pkitest"
)

func statusOf(ctx context.Context, h *Handler, body []byte) int {
	w := httptest.NewRecorder()
	h.ServeHTTP(w, httptest.NewRequestWithContext(WithBinding(ctx, bytes.Repeat([]byte{1}, 32)), http.MethodPost, Path, bytes.NewReader(body)))
	return w.Code
}

// TestRequestsTakeTurns: a node is not refused while an unauthenticated request is being processed.
func TestRequestsTakeTurns(t *testing.T) {
	dir := pkitest.New(t, "main").Release()
	synctest.Test(t, func(t *testing.T) {
		h := &Handler{Dir: dir, Log: slog.New(slog.DiscardHandler), Now: func() time.Time { return <-time.After(time.Second) }}
		status := make(chan int)
		for range 2 {
			go func() { status <- statusOf(t.Context(), h, []byte("{}")) }()
		}
		for range 2 {
			if got := <-status; got != http.StatusForbidden {
				t.Errorf("its token was not judged: %d", got)
			}
		}
	})
}

// FuzzRequest: every request without a token is refused, and with a token no key crashes srrd.
func FuzzRequest(f *testing.F) {
	h := &Handler{Dir: pkitest.New(f, "main").Release(), Log: slog.New(slog.DiscardHandler)}
	keys, err := ca.NewPrivateKeys()
	if err != nil {
		f.Fatal(err)
	}
	q, err := newRequest(Token{}, keys, nil)
	if err != nil {
		f.Fatal(err)
	}
	body, _ := json.Marshal(q)
	f.Add(body, q.TLS, q.Records)
	f.Fuzz(func(t *testing.T, body, speak, records []byte) {
		if got := statusOf(t.Context(), h, body); got != http.StatusBadRequest && got != http.StatusForbidden {
			t.Errorf("status %d", got)
		}
		_, _ = (&request{TLS: speak, Records: records}).keys()
	})
}
