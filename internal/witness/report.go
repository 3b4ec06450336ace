package witness

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"net/http"
	"net/netip"
	"time"

	"srr/internal/api"
	"srr/internal/medium"
)

// ReportPath is where a server asks a witness for its alarms and the results of its probes, by POST on the vote port.
const ReportPath = "/witness/v1/report"

const (
	// MaxTargets is how many targets of one server a witness probes.
	MaxTargets = 16_384
	// MaxReport bounds the request and the response, in bytes.
	MaxReport = 1 << 20
)

// ReportRequest says what the witness is to probe.
type ReportRequest struct {
	Digest string `json:"digest"` // of the targets; see DigestOf
	// Targets are sent only after a response with Unknown. Port 0 stands for a ping.
	Targets []netip.AddrPort `json:"targets,omitempty"`
}

// Report is the response.
type Report struct {
	Alarms []api.Alarm `json:"alarms,omitempty"`
	// Unknown: the witness does not have the targets of the digest.
	Unknown bool `json:"unknown,omitempty"`
	// Results has one byte for each target: Responds, Silent or NoResult.
	Results string        `json:"results,omitempty"`
	Fault   string        `json:"fault,omitempty"` // why some targets cannot be probed
	Boot    medium.BootID `json:"boot,omitzero"`
}

// The results of a target.
const (
	Responds = 'y'
	Silent   = 'n'
	NoResult = '?'
)

// DigestOf identifies a list of targets.
func DigestOf(targets []netip.AddrPort) string {
	var b []byte
	for _, t := range targets {
		b = append(t.AppendTo(b), ' ')
	}
	sum := sha256.Sum256(b)
	return hex.EncodeToString(sum[:16])
}

// report serves ReportPath to the servers.
func (w *witness) report(out http.ResponseWriter, r *http.Request) {
	server, isServer := w.identity.Node(*r.TLS)
	if !isServer {
		http.Error(out, "only for servers", http.StatusForbidden)
		return
	}
	var q ReportRequest
	if err := json.NewDecoder(http.MaxBytesReader(out, r.Body, MaxReport)).Decode(&q); err != nil || len(q.Targets) > MaxTargets {
		http.Error(out, "the request is malformed, or has too many targets", http.StatusBadRequest)
		return
	}
	report := w.prober.report(server, &q, time.Now())
	report.Alarms = w.alarms(time.Now())
	report.Boot, _ = w.platform.BootID() // without it, only an operator ends its turn to reboot
	writeJSON(out, http.StatusOK, report)
}
