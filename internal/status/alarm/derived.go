package alarm

// The problems of nodes that no alarm reports.
var (
	Joining = declare(Kind{
		Code: "joining", Severity: Notice, Derived: true,
		Means: "The node is joining the cluster, or cannot announce addresses. It starts no service yet.",
	})
	Awaited = declare(Kind{
		Code: "awaited", Severity: Notice, Derived: true,
		Means: "The responding node has just started, and has not heard this node yet.",
	})
	Unreachable = declare(Kind{
		Code: "unreachable", Severity: Warning, Derived: true,
		Means: "The node cannot be reached.",
	})
	Suspect = declare(Kind{
		Code: "suspect", Severity: Warning, Derived: true,
		Means: "A neighbor has lost contact with the node.",
	})
	Silent = declare(Kind{
		Code: "silent", Severity: Warning, Derived: true,
		Advice: "there: systemctl status srrd",
		Means:  "The host is reachable, but its srrd does not respond.",
	})
	Stalled = declare(Kind{
		Code: "stalled", Severity: Warning, Derived: true,
		Advice: "if that is routine there, set tolerance (docs/stalls.md)",
		Means:  "The node was recently paused or starved of CPU time.",
	})
	Detached = declare(Kind{
		Code: "detached", Severity: Warning, Derived: true,
		Advice: "there: systemctl start srrd",
		Means:  "Services run on the node without srrd. It is a notice while a restart is expected.",
	})
	Maintenance = declare(Kind{
		Code: "maintenance", Severity: Notice, Derived: true,
		Means: "The node is in maintenance mode.",
	})
	Drained = declare(Kind{
		Code: "drained", Severity: Notice, Derived: true,
		Means: "The node is drained.",
	})
	Probing = declare(Kind{
		Code: "probing", Severity: Notice, Derived: true,
		Means: "New services wait until the probes of the node have ended.",
	})
	ActivationFailed = declare(Kind{
		Code: "activation-failed", Severity: Warning, Derived: true,
		Advice: "there: srrctl status",
		Means:  "Another node has failed to activate a service.",
	})
	Idle = declare(Kind{
		Code: "idle", Severity: Warning, Derived: true,
		Means: "No service is activated on the node. For a voter it is a notice.",
	})
	Diverged = declare(Kind{
		Code: "diverged", Severity: Warning, Derived: true,
		Advice: "srrctl config history, then: srrctl config resolve --keep NODE",
		Means:  "The member is on another branch of the shared configuration.",
	})
	Vacant = declare(Kind{
		Code: "vacant", Severity: Warning, Derived: true,
		Means: "No host has joined as this member.",
	})
	NotSynced = declare(Kind{
		Code: "not-synced", Severity: Notice, Derived: true,
		Advice: "there: srrctl status",
		Means:  "The member does not receive the shared configuration.",
	})
)

// The problems of services and groups that no alarm reports.
var (
	Stopped = declare(Kind{
		Code: "stopped", Severity: Notice, Derived: true,
		Means: "An operator has stopped the service or group.",
	})
	NotActivated = declare(Kind{
		Code: "not-activated", Severity: Notice, Derived: true,
		Means: "The service is not activated on any node.",
	})
	NotStarted = declare(Kind{
		Code: "not-started", Severity: Notice, Derived: true,
		Means: "The nodes that have the service are still joining.",
	})
	Ineligible = declare(Kind{
		Code: "ineligible", Severity: Critical, Derived: true,
		Means: "No node may run the service or group.",
	})
	NotRunning = declare(Kind{
		Code: "not-running", Severity: Critical, Derived: true,
		Means: "The service runs nowhere, or is starting or stopping.",
	})
	NotSeen = declare(Kind{
		Code: "not-seen", Severity: Critical, Derived: true,
		Means: "The responding node cannot tell whether the service runs.",
	})
	NotServed = declare(Kind{
		Code: "not-served", Severity: Critical, Derived: true,
		Means: "The service runs, but clients do not reach it.",
	})
	NotConfirmed = declare(Kind{
		Code: "not-confirmed", Severity: Warning, Derived: true,
		Means: "The service runs, but fails its health check or lacks recent evidence that it is served.",
	})
	NotProtected = declare(Kind{
		Code: "not-protected", Severity: Warning, Derived: true,
		Means:    "No standby is known to be able to take over.",
		Explains: []Code{"preflight"},
	})
	Preflight = declare(Kind{
		Code: "preflight", Severity: Warning, Derived: true,
		Means: "The preflight fails on a node.",
	})
	SplitBrain = declare(Kind{
		Code: "split-brain", Severity: Critical, Derived: true,
		Means:    "The service runs on several nodes at once.",
		Explains: []Code{"not-confirmed"},
	})
	MayRun = declare(Kind{
		Code: "may-run", Severity: Warning, Derived: true,
		Means:    "The service may be running on a node that does not report its state.",
		Explains: []Code{"not-confirmed"},
	})
	Unattended = declare(Kind{
		Code: "unattended", Severity: Notice, Derived: true,
		Means: "srrd is detached on a node that has the service.",
	})
	ExclusionDiffers = declare(Kind{
		Code: "exclusion-differs", Severity: Warning, Derived: true,
		Advice: "set the same exclusion on every node, and there: srrctl reload-config",
		Means:  "The service is strict on only some of its nodes.",
	})
	CheckDiffers = declare(Kind{
		Code: "check-differs", Severity: Notice, Derived: true,
		Means: "Another node has a different health check for the service.",
	})
	Colocated = declare(Kind{
		Code: "colocated", Severity: Notice, Derived: true,
		Means: "The service or group shares a node with a service that it avoids.",
	})
	Draining = declare(Kind{
		Code: "draining", Severity: Notice, Derived: true,
		Means: "The service moves when its open connections have closed.",
	})
	HeldOff = declare(Kind{
		Code: "held-off", Severity: Notice, Derived: true,
		Means: "The service failed recently on a node, which does not take it back yet.",
	})
	BelowMin = declare(Kind{
		Code: "below-min", Severity: Warning, Derived: true,
		Means: "Fewer instances than `anycast.min` serve.",
	})
	NotAnnounced = declare(Kind{
		Code: "not-announced", Severity: Warning, Derived: true,
		Means: "An anycast instance runs without its address.",
	})
	Unverified = declare(Kind{
		Code: "unverified", Severity: Warning, Derived: true,
		Means: "Recent evidence that an anycast instance serves is missing.",
	})
)

// The problems of mirrored disks that no alarm reports.
var (
	ReplicaMissing = declare(Kind{
		Code: "replica-missing", Severity: Warning, Derived: true,
		Means: "A node of the service has no replica, or there is no second node.",
	})
	ReplicaUnused = declare(Kind{
		Code: "replica-unused", Severity: Warning, Derived: true,
		Means: "A node has a replica, but not the service.",
	})
	ReplicaOutdated = declare(Kind{
		Code: "replica-outdated", Severity: Warning, Derived: true,
		Means: "Nodes report that their replicas are outdated. The responding node has no details.",
	})
	ReplicasLost = declare(Kind{
		Code: "replicas-lost", Severity: Warning, Derived: true,
		Means: "No replica is usable.",
	})
	Verifying = declare(Kind{
		Code: "verifying", Severity: Notice, Derived: true,
		Advice: "srrctl show SERVICE",
		Means:  "A verification of the replicas is in progress.",
	})
)
