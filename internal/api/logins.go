package api

import "time"

// LoginRequest asks for a single-use token for the console of the responding node.
type LoginRequest struct {
	Name           string  `json:"name"`            // user name, as in a user certificate
	Role           string  `json:"role"`            // viewer, operator or administrator
	ValidSeconds   float64 `json:"valid_seconds"`   // how long the token may be used; up to a day
	SessionSeconds float64 `json:"session_seconds"` // how long the session lasts after login; up to a day
	// OnBehalf names the user behind the local account, for example SUDO_USER. It is only recorded and grants nothing.
	OnBehalf string `json:"on_behalf,omitempty"`
}

// LoginToken is a newly issued token. It cannot be retrieved again.
type LoginToken struct {
	Token   string    `json:"token"`
	Expires time.Time `json:"expires"`
	// Page is the URL of the login page; empty: unknown, use /login of the console.
	Page string `json:"page,omitempty"`
}

// Login is an unused token or a session.
type Login struct {
	Name    string    `json:"name"`
	Role    string    `json:"role"`
	By      string    `json:"by"`                // creator of the token
	Session string    `json:"session,omitempty"` // short session name, as in the audit trail; empty for a token
	Node    string    `json:"node,omitempty"`    // node where the session began, if not the responding one
	From    string    `json:"from,omitempty"`    // client address and port at login
	Since   time.Time `json:"since"`
	Expires time.Time `json:"expires"`
}

// LoginEnd names the user whose tokens and sessions are to be revoked.
type LoginEnd struct {
	Name     string `json:"name"`
	OnBehalf string `json:"on_behalf,omitempty"` // as in LoginRequest
}
