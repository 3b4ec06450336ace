package web

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"srr/internal/identity"
)

// unread is the answer to a client that reads nothing until the end.
type unread struct {
	discardResponse
	status chan<- int
	end    <-chan struct{}
}

func (u unread) WriteHeader(status int) {
	u.status <- status
	<-u.end
}

// TestUnreadAnswersTakeNoPlace: strangers who read none keep no node from learning what was
// revoked, or from enrolling.
func TestUnreadAnswersTakeNoPlace(t *testing.T) {
	h, status := newSite(t).server.handler(), make(chan int)
	for i := range maxSlowRequests + 1 {
		go h.ServeHTTP(unread{status: status, end: t.Context().Done()}, httptest.NewRequestWithContext(t.Context(), http.MethodGet, identity.CRLPath, nil))
		if got := <-status; got != http.StatusNotFound { // this srrd has no lists
			t.Errorf("request %d: %d", i, got)
		}
	}
}
