package console

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"srr/internal/identity"
)

// unread is a response writer whose client reads nothing until the end.
type unread struct {
	discardResponse
	status chan<- int
	end    <-chan struct{}
}

func (u unread) WriteHeader(status int) {
	u.status <- status
	<-u.end
}

// TestUnreadAnswersTakeNoPlace: unauthenticated clients that read no responses do not keep a node from fetching CRLs or
// enrolling.
func TestUnreadAnswersTakeNoPlace(t *testing.T) {
	h, status := newSite(t).server.handler(), make(chan int)
	for i := range maxSlowRequests + 1 {
		go h.ServeHTTP(unread{status: status, end: t.Context().Done()}, httptest.NewRequestWithContext(t.Context(), http.MethodGet, identity.CRLPath, nil))
		if got := <-status; got != http.StatusNotFound { // this srrd serves no CRLs
			t.Errorf("request %d: %d", i, got)
		}
	}
}
