package console

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"time"

	"srr/internal/api"
	"srr/internal/identity"
)

var errNoPage = errors.New("there is no such page")

// invalidError is the error of a malformed request.
type invalidError struct{ text string }

func (e *invalidError) Error() string { return e.text }

func invalid(text string) error { return &invalidError{text} }

// failure is the content of an error page.
type failure struct {
	Title  string
	Text   string
	List   []string
	Advice string
	Back   string // path
}

// failPage sends an error page with advice.
func (s *Server) failPage(w http.ResponseWriter, r *http.Request, err error) {
	status := http.StatusInternalServerError
	var refusal *api.Refusal
	var tooLarge *http.MaxBytesError
	var none *noResponseError
	var bad *invalidError
	var known *api.Error // of srrd
	switch {
	case errors.Is(err, errNoPage), errors.Is(err, api.ErrNotFound):
		status = http.StatusNotFound
	case errors.As(err, &refusal):
		status = http.StatusConflict
	case errors.Is(err, errToken):
		status = http.StatusForbidden
	case errors.As(err, &tooLarge):
		status = http.StatusRequestEntityTooLarge
	case errors.As(err, &bad):
		status = http.StatusBadRequest
	case errors.As(err, &none):
		status = http.StatusBadGateway
	case errors.Is(err, context.DeadlineExceeded):
		status = http.StatusServiceUnavailable
	case errors.As(err, &known) && known.Kind == api.KindInvalid:
		status = http.StatusBadRequest
	case errors.As(err, &known) && known.Kind == api.KindBusy:
		status = http.StatusServiceUnavailable
	case errors.As(err, &known) && known.Kind == api.KindForbidden:
		status = http.StatusForbidden
	default:
		s.log.Warn("a page could not be rendered", "to", api.Truncate(r.URL.Path, 64), "err", err)
	}
	s.errorPage(w, r, visitOf(r).user, status, err)
}

func (s *Server) errorPage(w http.ResponseWriter, r *http.Request, user identity.User, status int, err error) {
	f := describe(status, err)
	v := &visit{ctx: r.Context(), r: r, user: user, snap: s.opt.Snapshot()}
	pg := page{Title: f.Title, Name: "failure", Data: f, Help: "errors"}
	main, renderErr := renderMain(pg, &v.snap)
	if renderErr != nil {
		http.Error(w, f.Title, status)
		return
	}
	s.sendPage(w, v, status, pg, main, time.Now())
}

// describe converts an error to the content of an error page.
func describe(status int, err error) failure {
	f := failure{Text: err.Error(), Back: "/"}
	if refusal, ok := errors.AsType[*api.Refusal](err); ok {
		title := cmp.Or(simulatedTitles[refusal.Rule], "Refused")
		return failure{Title: title, Text: refusal.Text, List: refusal.List, Advice: refusal.Advice, Back: "/"}
	}
	switch status {
	case http.StatusForbidden:
		f.Title = "Not allowed"
		f.Advice = "If you need it, ask an administrator for that role. The request was written to the log."
		if errors.Is(err, errCrossSite) {
			f.Advice = "Open the console in its own tab and repeat the action there. If you did not intend this action, tell an administrator which site you were visiting."
		}
		if errors.Is(err, errToken) {
			f.Title, f.Advice = "Please try again", "Nothing was changed. Go back, reload the page, and repeat it."
		}
	case http.StatusNotFound:
		f.Title, f.Advice = "Not found", "It may be known on another node, or may have had another name. The overview lists what this node knows."
	case http.StatusBadRequest, http.StatusRequestEntityTooLarge:
		f.Title, f.Advice = "Invalid request", "Nothing was changed. Go back and correct the request."
	case http.StatusBadGateway:
		f.Title, f.Advice = "Another node does not answer", "Nothing was done. The node's page shows its last known state. If the node is up, "+
			"check that srrd is running there and that its console is reachable; see its log."
		if none := (*noResponseError)(nil); errors.As(err, &none) && none.sent {
			f.Advice = "Check whether the command took effect before you repeat it."
		}
	case http.StatusServiceUnavailable:
		f.Title, f.Advice = "Timeout", "srrd did not respond in time. Try again; if the problem persists, check its log."
	default:
		f.Title, f.Advice = "Request failed", "Check the log of srrd on this node."
	}
	return f
}

func writeAPIError(w http.ResponseWriter, status int, e api.Error) {
	b, err := json.Marshal(api.ErrorBody{Error: e})
	if err != nil {
		panic("encode an error: " + err.Error()) // text always encodes
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_, _ = w.Write(append(b, '\n')) // fails only if the client is gone
}
