package service

// FailureCode is why an instance failed. The numbers are on the wire: append only.
type FailureCode uint8

// The codes.
const (
	NoFailure        FailureCode = iota
	FailActivate                 // primitive `activate` failed
	FailMedium                   // the medium refused the record
	FailStart                    // primitive `start` failed
	FailStartTimeout             // the start deadline passed
	FailStop                     // primitive `stop` failed or timed out
	FailNotVerified              // something still runs after `stop`
	FailDied                     // the process died, restarts exhausted
	FailCheck                    // checks down, restarts exhausted
	FailCheckUnknown             // checks unknown for too long
	FailAddress                  // the address could not be owned or announced
	FailStray                    // found running, and could not be stopped
	FailRestart                  // primitive `restart` failed
	FailCheckTimeout             // checks time out, also after a restart
	FailNoResponse               // it has stopped responding to the standbys, or can no longer be published
	FailTrial                    // after a planned move, it has not responded to the standbys
	FailCleanup                  // it runs here, or is about to, after a failed cleanup; no other node is eligible
	FailUnmount                  // a refused unmount has canceled a planned move; the next needs a new command
	numFailures
)

var failureNames = [numFailures]string{
	"none", "activate failed", "medium refused", "start failed", "start timed out",
	"stop failed", "stop not verified", "process died", "check down", "check unknown",
	"address failed", "stray", "restart failed", "check timed out", "unreachable", "trial move failed",
	"cleanup failed", "unmount refused",
}

func (c FailureCode) String() string {
	if c >= numFailures {
		return "unknown failure"
	}
	return failureNames[c]
}

// Reason is why something was decided. Each decision carries one; logs, journal,
// `explain` and the console print it. The text is complete with the detail
// that accompanies it.
type Reason string

// The reasons.
const (
	ByOperator         Reason = "operator"
	AtStartUp          Reason = "daemon started"
	OwnEcho            Reason = "its record is flooded"
	MediumRefused      Reason = "ospfd refused its record"
	MediumLost         Reason = "no connection to ospfd"
	PeersLost          Reason = "cannot talk to its peers"
	RanksFirst         Reason = "this node ranks first"
	Outranked          Reason = "a better node is starting or runs it"
	TakenOver          Reason = "another node took it over while this node was stalled"
	HandsOver          Reason = "it serves on until a better node does"
	Forwards           Reason = "new connections are forwarded to the next node"
	DoesNotForward     Reason = "new connections are not forwarded to the next node"
	DrainEnded         Reason = "its addresses may move"
	PrimitiveOK        Reason = "the primitive succeeded"
	PrimitiveFailed    Reason = "the primitive failed"
	DeadlinePassed     Reason = "the deadline passed"
	ProcessDied        Reason = "the process died"
	CheckDown          Reason = "the check says down"
	NotReached         Reason = "clients do not reach it on this node"
	CheckUnknownLong   Reason = "the check has been unknown for too long"
	AddressFailed      Reason = "the address could not be set"
	IntentIsStop       Reason = "an operator stopped the unit"
	CriticalLost       Reason = "a critical member stopped or failed"
	DependencyLost     Reason = "a dependency stopped or failed"
	DependencyRestarts Reason = "a dependency is restarted"
	MemberStopped      Reason = "an operator stopped this member or a dependency"
	StopVerified       Reason = "the stop is verified"
	Resumed            Reason = "a failed cleanup keeps it on this node"
	UnmountRefused     Reason = "a refused unmount has canceled the move"
	StopDelegated      Reason = "the stop has ended; SRR cannot see whether the engine still runs something"
	StopUnverified     Reason = "the stop could not be verified"
	VerifiedLater      Reason = "nothing is left of it any more"
	ConfirmedStopped   Reason = "an operator confirmed that it does not run"
	StopRelayed        Reason = "another node relays a confirmation that it does not run"
	SilenceOver        Reason = "a node that watched it all the time says that it does not run any more"
	FailureExpired     Reason = "the failure timed out"
	LastResort         Reason = "it failed on every node; where it failed first, it is tried again"
	OthersUnreached    Reason = "clients reach no other candidate, so it is tried again"
	SlowEverywhere     Reason = "its check fails on the other nodes too, so this node is a standby again"
	BelowMinimum       Reason = "too few other nodes serve it, so it is tried again"
	StrayFound         Reason = "it ran although srrd had not started it"
	ProbeUnclear       Reason = "a probe could not tell whether it runs"
	Reconfigured       Reason = "its definition changes"
	LeftOver           Reason = "left over from before srrd was restarted"
	AddressRanOut      Reason = "its address expired before others heard of the restarted srrd"
	Adopted            Reason = "taken over from the last srrd"
	LeaseEnds          Reason = "its lease ends"
	KilledUnleased     Reason = "killed without an orderly stop"
	FailureExcused     Reason = "the failure does not count, since the lease was lost"
	NotEligible        Reason = "this node may not run it any more"
	NotItsTurn         Reason = "it is not this node's turn"
	Drained            Reason = "this node is drained"
	Withdrawn          Reason = "its anycast route is withdrawn"
	Reannounced        Reason = "its anycast route is announced again"
	DaemonStops        Reason = "the daemon stops"
	Restarting         Reason = "restart in place"
	Restarted          Reason = "restarted in place"
	StopRequested      Reason = "its unit was stopped outside SRR"
	Crashed            Reason = "systemd restarts it after a crash"
	Cleared            Reason = "an operator cleared the failure"
)

// IsOfTrial reports whether the program has worked, and only the way to it was in doubt.
func (c FailureCode) IsOfTrial() bool { return c == FailNoResponse || c == FailTrial }
