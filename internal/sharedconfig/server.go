package sharedconfig

import (
	"context"
	"crypto/ed25519"
	"encoding/json"
	"net/http"
	"slices"
	"time"

	"srr/internal/sharedconfig/history"
)

// validateTimeout bounds a validation. It is below the time that the transport gives a request.
const validateTimeout = 25 * time.Second

// Handler serves PathPrefix. Servers may use all requests. A guest may only offer revisions, which are signed: that
// is how a new server proves its admission to one that was absent meanwhile.
func (r *Replica) Handler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("POST "+pathExchange, func(w http.ResponseWriter, req *http.Request) {
		if name, isServer := r.opt.Identity.Node(*req.TLS); isServer {
			serve(w, req, maxMessage, func(x *exchange) any { return r.exchange(name, x) })
			return
		}
		select {
		case r.guests <- struct{}{}:
			defer func() { <-r.guests }()
			serve(w, req, maxGuestMessage, r.exchangeWithGuest)
		default:
			http.Error(w, "too many requests", http.StatusTooManyRequests)
		}
	})
	mux.HandleFunc("POST "+pathValidate, r.forServers(func(w http.ResponseWriter, req *http.Request) {
		serve(w, req, maxMessage, func(p *Proposal) any { return r.validate(req.Context(), p) })
	}))
	mux.HandleFunc("POST "+pathReserve, r.forServers(func(w http.ResponseWriter, req *http.Request) {
		serve(w, req, 1<<10, func(q *reserveRequest) any { return reserveResponse{r.reserve(q)} })
	}))
	mux.HandleFunc("POST "+pathLocal, r.forServers(func(w http.ResponseWriter, req *http.Request) {
		if docs, err := r.opt.Local(); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		} else {
			serve(w, req, 1<<10, func(*struct{}) any { return docs })
		}
	}))
	return mux
}

// forServers admits the other servers of a history. Before the opt-in, no node can have another one examine its host.
func (r *Replica) forServers(h http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, req *http.Request) {
		if _, isServer := r.opt.Identity.Node(*req.TLS); !isServer || r.opt.Witness || !r.opt.State().OptedIn || r.View().Trust == nil {
			http.Error(w, "only for the servers of a shared cluster", http.StatusForbidden)
			return
		}
		h(w, req)
	}
}

func serve[T any](w http.ResponseWriter, req *http.Request, limit int64, respond func(*T) any) {
	var request T
	if err := json.NewDecoder(http.MaxBytesReader(w, req.Body, limit)).Decode(&request); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	_ = json.NewEncoder(w).Encode(respond(&request)) // the client repeats the request
}

func (r *Replica) state() *State {
	if r.Unwritable() == "" { // Run notices a repair.
		r.checkStore()
	}
	s := r.opt.State()
	s.Format, s.Level, s.Unwritable = history.Format, Level, r.Unwritable()
	s.HasCA = s.OptedIn && r.opt.HasCA != nil && r.opt.HasCA()
	s.Key, _ = r.opt.Identity.OwnPin()
	if head := r.View().Head(); head != nil {
		s.Head = head.ID
	}
	return &s
}

func (r *Replica) exchange(from string, request *exchange) *exchange {
	response := &exchange{}
	if r.opt.State().OptedIn {
		if _, err := r.accept(request.Batch, request.standing()); err != nil {
			response.Rejected = err.Error()
		}
		r.release(request.Release)
		v := r.View()
		response.Have, response.Revisions = v.Have(), v.Missing(request.Have, nil)
		if v.Trust != nil { // Only then is the client known to be a member of this history.
			response.Texts = v.textsOf(request.Wanted)
		}
		r.heardFrom(from, request.State)
	}
	response.State = r.state()
	return response
}

func (r *Replica) exchangeWithGuest(request *exchange) any {
	response := &exchange{}
	if r.View().Head() == nil || !r.opt.State().OptedIn {
		return response
	}
	_, _ = r.accept(Batch{Revisions: request.Revisions}, committed) // A guest learns the result from Have.
	v := r.View()
	response.Have = v.Have()
	if p := request.Proof; p != nil && len(p.Key) == ed25519.PublicKeySize {
		if removal := v.Revocation(p.Key); removal != nil && ed25519.Verify(p.Key, proofMessage(r.opt.Name), p.Signature) {
			response.Revisions = v.Missing(request.Have, removal)
		}
	}
	return response
}

// textsOf returns the documents that this member has, up to about MaxTexts.
func (v *View) textsOf(ids []history.ID) (texts []string) {
	size := 0
	for _, id := range ids {
		if text := v.texts[id]; text != "" && size < MaxTexts {
			texts, size = append(texts, text), size+len(text)
		}
	}
	return texts
}

func (r *Replica) validate(ctx context.Context, p *Proposal) Verdict {
	ctx, cancel := context.WithTimeout(ctx, validateTimeout)
	defer cancel()
	if slices.Contains(p.Affected, r.opt.Name) {
		size := 0
		for _, text := range p.Documents {
			size += len(text)
		}
		r.writing.Lock()
		err := r.store.probe(size)
		r.writing.Unlock()
		if err != nil {
			return Verdict{Errors: []string{err.Error()}}
		}
	}
	return r.opt.Validate(ctx, r.View(), p)
}

func (r *Replica) reserve(q *reserveRequest) bool {
	r.mu.Lock()
	granted := r.View().Head().ID == q.Head && r.reservation.Acquire(r.opt.SinceBoot(), q.Token)
	r.mu.Unlock()
	if granted {
		r.opt.Reserved()
	}
	return granted
}

// Committing reports whether this server is reserved for a commit.
func (r *Replica) Committing() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.reservation.Held(r.opt.SinceBoot())
}

func (r *Replica) release(token string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.reservation.Release(token)
}
