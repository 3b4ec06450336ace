package api

import "time"

// LoginRequest asks for a token with which somebody logs in to the console of the
// answering node, once.
type LoginRequest struct {
	Name           string  `json:"name"`            // of the user, as in a user certificate
	Role           string  `json:"role"`            // viewer, operator or administrator
	ValidSeconds   float64 `json:"valid_seconds"`   // how long the token may be used; up to a day
	SessionSeconds float64 `json:"session_seconds"` // how long the session lasts from then on; up to a day
	// OnBehalf is who asked the local user, for example SUDO_USER. It is only
	// recorded, and grants nothing.
	OnBehalf string `json:"on_behalf,omitempty"`
}

// LoginToken is a token that was made. Nobody can ask for it again.
type LoginToken struct {
	Token   string    `json:"token"`
	Expires time.Time `json:"expires"`
	// Page is where to log in; empty: not known, it is /login of the console.
	Page string `json:"page,omitempty"`
}

// Login is a token that waits to be used, or a session.
type Login struct {
	Name    string    `json:"name"`
	Role    string    `json:"role"`
	By      string    `json:"by"`                // who made the token
	Session string    `json:"session,omitempty"` // short name of the session, as the audit trail has it; empty: a token
	Node    string    `json:"node,omitempty"`    // where the session began, if that is another one
	From    string    `json:"from,omitempty"`    // address and port where the session began
	Since   time.Time `json:"since"`
	Expires time.Time `json:"expires"`
}

// LoginEnd names whose tokens and sessions are to end.
type LoginEnd struct {
	Name     string `json:"name"`
	OnBehalf string `json:"on_behalf,omitempty"` // as of LoginRequest
}
