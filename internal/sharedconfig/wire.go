package sharedconfig

import (
	"srr/internal/identity"
	"srr/internal/sharedconfig/history"
)

// The requests of the protocol, all POST with JSON. See docs/internals/protocol.md.
const (
	// PathPrefix is where Replica.Handler is mounted, on the peer port or a witness's vote port.
	PathPrefix   = "/cluster/v1/"
	pathExchange = PathPrefix + "exchange"
	pathValidate = PathPrefix + "validate"
	pathLocal    = PathPrefix + "local"
	pathReserve  = PathPrefix + "reserve"
)

const (
	// MaxText bounds a document, and MaxTexts those of one revision, in bytes.
	MaxText  = 1 << 20
	MaxTexts = 8 << 20
	// maxMessage leaves room for the escapes of JSON.
	maxMessage      = 64 << 20
	maxGuestMessage = 4 * history.MaxRevision
	// maxWanted is how many documents one request asks for.
	maxWanted = 10_000
)

// The levels count the compatible extensions of the history format.
const (
	// LevelAddresses follows Member.Renumbered and Trust.Dissolved, and reports State.Strict.
	LevelAddresses = 1
	// LevelStorage follows Trust.Storage.
	LevelStorage = 2
	// Level is that of this version.
	Level = LevelStorage
)

// State is what a member reports of itself.
type State struct {
	Format  int          `json:"format"` // the latest that it supports
	Level   int          `json:"level,omitempty"`
	OptedIn bool         `json:"opted_in"`
	Key     identity.Pin `json:"key"`
	Head    history.ID   `json:"head"`
	// Unwritable is why it cannot store a revision.
	Unwritable string `json:"unwritable,omitempty"`

	// The rest is for servers.

	// Applied is the latest revision that is completely in force, and Seen the latest that it has begun to apply.
	Applied history.ID `json:"applied"`
	Seen    history.ID `json:"seen"`
	// Outdated names the services that it still has in an earlier definition than that of Seen.
	Outdated []string `json:"outdated,omitempty"`
	Fault    string   `json:"fault,omitempty"`    // why it cannot apply Seen
	Local    []string `json:"local,omitempty"`    // documents that its own files override
	Editable bool     `json:"editable,omitempty"` // its console has edit: true
	HasCA    bool     `json:"has_ca,omitempty"`   // it has the key of the issuing CA
	Relays   bool     `json:"relays,omitempty"`   // it takes relayed commands
	Strict   bool     `json:"strict,omitempty"`   // it has a strict service, shared or local
}

// exchange is both the request and the response. Each side sends what it knows the other to lack.
type exchange struct {
	Batch
	Have   []history.ID `json:"have,omitempty"`
	Wanted []history.ID `json:"wanted,omitempty"` // documents; only in a request
	State  *State       `json:"state,omitempty"`  // not to or from a guest
	// Release ends the reservation of a commit, after the batch was stored.
	Release string `json:"release,omitempty"`
	// Proof identifies a guest as a former member, which then gets the revisions up to its removal.
	Proof *proof `json:"proof,omitempty"`
	// Rejected says in a response why a revision of the request was not stored.
	Rejected string `json:"rejected,omitempty"`
}

// proof is a signature of a record key over proofMessage.
type proof struct {
	Key       []byte `json:"key"`
	Signature []byte `json:"signature"`
}

func proofMessage(server string) []byte { return []byte("SRR former member\x00" + server) }

// Proposal is a change that servers validate before it is committed.
type Proposal struct {
	Base history.ID `json:"base"`
	// Documents are the changed ones, by name. An empty text removes one.
	Documents map[string]string `json:"documents,omitempty"`
	// Origins are the places of the documents in the operator's files, for messages.
	Origins map[string]Origin `json:"origins,omitempty"`
	Trust   *history.Trust    `json:"trust,omitempty"` // nil: unchanged
	// Overridden permits documents that local files override, as for an import.
	Overridden bool `json:"overridden,omitempty"`
	Restricts  bool `json:"-"` // see Change; such a proposal is not sent
	// Affected are the servers that must not miss the change. They also check that their disk can store it.
	Affected []string `json:"affected,omitempty"`
}

// Origin is a position in a file.
type Origin struct {
	File         string
	Line, Column int
}

// Verdict is one server's result of a validation.
type Verdict struct {
	Errors   []string `json:"errors,omitempty"`   // any of them aborts the commit
	Restarts []string `json:"restarts,omitempty"` // running services that the change stops or moves
	Advice   []string `json:"advice,omitempty"`   // warnings that do not abort the commit
}

type reserveRequest struct {
	Token string     `json:"token"`
	Head  history.ID `json:"head"`
}

type reserveResponse struct {
	Reserved bool `json:"reserved"`
}
