package server

import (
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"time"

	"srr/internal/mirror"
)

// This file takes a follower's requests to stop or supersede the disk. srrd carries them out.

const (
	// stopValid is how long a request to stop counts. The follower repeats it every second.
	stopValid = 5 * time.Second
	// supersedeValid is the same for a request to supersede, which a cluster repeats less often.
	supersedeValid = 15 * time.Second
)

// Supersession asks a source to set its replicas aside. The follower signs it once, so that the servers of its site can
// repeat it without the key, with which they could read the disk.
type Supersession struct {
	History   uint32            `json:"history"`
	Key       ed25519.PublicKey `json:"key"`
	Signature []byte            `json:"signature"`
}

// NewSupersession signs a request.
func NewSupersession(key ed25519.PrivateKey, history uint32) *Supersession {
	s := &Supersession{History: history, Key: key.Public().(ed25519.PublicKey)}
	s.Signature = ed25519.Sign(key, s.message())
	return s
}

// message is longer than any challenge.
func (s *Supersession) message() []byte {
	return fmt.Appendf(nil, "srr-follow/1 supersedes the history %d", s.History)
}

func (s *Supersession) isSigned() bool {
	return len(s.Key) == ed25519.PublicKeySize && ed25519.Verify(s.Key, s.message(), s.Signature)
}

// IsDue reports whether a record admits the request, and has yet to comply. s may be nil.
func (s *Supersession) IsDue(r *mirror.Record) bool {
	isAdmitted := s != nil && r.Follower.IsEnrolled() && r.Follower.Key == Fingerprint(s.Key)
	return isAdmitted && r.History <= s.History && !r.HasYielded(s.History)
}

// StopTag returns the short form of a request's ID, by which the stop of the service names it.
func StopTag(id string) string {
	sum := sha256.Sum256([]byte(id))
	return hex.EncodeToString(sum[:4])
}

// Promotion is what the follower has asked of this node, besides State.StopRequest.
type Promotion struct {
	Tag       string        // of the last request to stop, also after it has lapsed; empty: that is not tentative
	Withdrawn []string      // the tags of abandoned requests
	Supersede *Supersession // nil: none has arrived recently
}

// stopRequest is the follower's last request to stop the service.
type stopRequest struct {
	Promotion
	id          string
	count       uint64
	at          time.Time
	supersedeAt time.Time
}

func (r *stopRequest) isRecent() bool { return time.Since(r.at) < stopValid }

func (r *stopRequest) promotion() Promotion {
	p := r.Promotion
	if time.Since(r.supersedeAt) >= supersedeValid {
		p.Supersede = nil
	}
	return p
}

// noteRecord forgets a request to supersede that was carried out. After an accept by 1.1.0, it would be due again.
func (r *stopRequest) noteRecord(data string) {
	if r.Supersede == nil {
		return
	}
	if record, err := mirror.Parse(data); err == nil && !r.Supersede.IsDue(&record) {
		r.Supersede = nil
	}
}

// take notes the request in the hello of an enrolled follower, and reports whether there is one.
func (r *stopRequest) take(hello *FollowerHello, record *mirror.Record) bool {
	switch {
	case hello.Supersede.IsDue(record): // The end of the request to stop frees the lease, which srrd needs now.
		*r = stopRequest{Promotion: Promotion{Supersede: hello.Supersede}, count: r.count, supersedeAt: time.Now()}
	case hello.Supersede != nil:
		return false
	case hello.Withdraw != nil:
		r.Withdrawn = hello.Withdraw
		if slices.Contains(r.Withdrawn, r.Tag) {
			r.at = time.Time{}
		}
	case hello.Stop == "" || slices.Contains(r.Withdrawn, StopTag(hello.Stop)):
		return false
	default:
		r.id = hello.Stop
		r.count++
		r.at = time.Now()
		r.Tag = ""
		if hello.Tentative {
			r.Tag = StopTag(hello.Stop)
		}
	}
	return true
}

// finalFor returns the argument of SetFinal for a volume without a frontend.
func (u *unit) finalFor(w *DesiredMirror) string {
	u.mu.Lock()
	defer u.mu.Unlock()
	mayBeWithdrawn := w.StoppedFor != "" && w.StoppedFor != u.stop.Tag
	if !w.Stopped || w.Serve || !u.stop.isRecent() || mayBeWithdrawn {
		return ""
	}
	return u.stop.id
}
