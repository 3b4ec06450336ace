package api

// Change is the request of an operator's command. Package command declares the commands that build one.
type Change interface {
	// Path is where the request is posted, below /v1/.
	Path() string
	// CommandLine returns the request as srrctl arguments, for the audit trail and for advice.
	CommandLine() string
	// Behalf returns the field OnBehalf.
	Behalf() *string
}

// Path implements Change.
func (*Request) Path() string { return "commands" }

// Path implements Change.
func (*MirrorChange) Path() string { return "mirrors" }

// Path implements Change.
func (*VoterChange) Path() string { return "quorum" }

// Path implements Change.
func (*FenceRequest) Path() string { return "fence" }

// Path implements Change.
func (*SharedChange) Path() string { return "shared/change" }

// Behalf implements Change.
func (r *Request) Behalf() *string { return &r.OnBehalf }

// Behalf implements Change.
func (c *MirrorChange) Behalf() *string { return &c.OnBehalf }

// Behalf implements Change.
func (c *VoterChange) Behalf() *string { return &c.OnBehalf }

// Behalf implements Change.
func (r *FenceRequest) Behalf() *string { return &r.OnBehalf }

// Behalf implements Change.
func (c *SharedChange) Behalf() *string { return &c.OnBehalf }
