/*
Package node is the core of srrd. It decides which services this node runs, from the reports of the medium, agents, health
checks and operators. srrd, the simulator and what-if drive the same code.

# Usage

A [Node] is a pure state machine: it has no goroutine, does no I/O, and reads no clock. Its owner runs this loop:

	n := node.New(now(), options)
	for {
		apply(n.TakeSaves(), n.Output(), n.TakeEvents()) // package apply, in the order given at Output
		inputs := wait(n.Deadline())                     // none if the deadline comes first
		n.Step(now(), inputs...)
	}

[Node.Command] and [Node.Reconfigure] take the place of Step for an operator's command and for a reload. Output is the
desired state of the host, so applying it twice or late is harmless. With Options.PollsVoters, the owner also serves
[Node.TakeVoterPoll].

# Model

An instance is one service on this node, in one of the states of service.Table. A unit is what moves as a whole: a group, or
a service without one. Each node floods a record for itself and for each instance, and package membership keeps those of the
peers. Package selection ranks the nodes for a unit from these records alone, so all nodes get the same order.

No node gives orders to another. The node that ranks first claims the unit by flooding the state Starting. The holder sees a
better claim and stops, and the successor starts once no peer may still hold the unit. A strict unit also needs a lease. A
failover is the same sequence with a holder that is gone, or has failed. Any other move is voluntary: an operator's move, a
drain, or a failback.

Other words have one meaning each:

	claim      a node's announcement that it starts a unit, with a number that decides between two such nodes
	hold       a peer may still run a service, so nobody else starts it
	precheck   a standby's fresh health check before it displaces a holder (rank_check.go)
	trial      the time after a voluntary move in which it can be undone (trial.go)
	doubt      the gateway test fails, which is only a guess about the clients (gateway.go)
	isolation  this node has taken over, and may be the side of a partition without clients (claim.go)
	contest    the unit is started on two nodes that reach each other (takeover.go)
	stall      srrd has not run for longer than the tolerance, the time that must have no consequence (stall.go)
	probe      a search for a service that runs although srrd has not started it (probe.go)

A standby's test of the holder's address is always called a probe from outside.

# Evaluation

An input updates the state, and marks the units that it concerns. settle in evaluate.go then evaluates the marked units
until none is left. An evaluation has five phases:

	rank       builds the unit's view: the order of the nodes, the holder, and the holds that block a start
	remember   keeps what later decisions need from this view
	negotiate  handles what two nodes must agree on: overlaps, the end of a move, contests and claims
	recover    handles a unit that is stuck: expired holds, the last resort, strays, fencing and resumption
	supervise  advances each instance by at most one transition

rules.go has the lists that supervise consults: why this node does not claim a unit, does not start it yet, or stops it.
Explain shows operators the same lists.

Evaluating again must change nothing. New code keeps that true in two ways:

  - Whatever changes a fact that a decision reads calls mark, also within an evaluation.
  - A decision compares the time only by before and passed, which set the unit's timer.

The tests check both (audit.go, and package arch). A change of this node's rank needs no bookkeeping: noteOwnRank finds it by
comparison.

# Rules that hold back or undo a voluntary move

The successor applies these before it claims, so they also protect a holder of an earlier version. T is the tolerance.

	rule                 waits for                                    prevents
	rankJustChanged      50 ms after a change of this node's rank,    two nodes start, since each ranks by the
	                     250 to 500 ms after it has joined            other's old record
	networkChanges       0.5 s after the loss of several routers,     a takeover from a holder that only a
	                     2.5 s if one was an OSPF neighbor            designated router election hides
	holderComesBack      a holder that switches definitions,          a failover and a failback for one change
	                     at most 6.1 s + T
	holderUnclear        the holder's router ID to be unambiguous     a stop that no start can follow
	holderInMaintenance  the end of the maintenance                   a claim that the holder would never yield to
	holderKeepsServing   this node to be able to start at once,       a stop that no start can follow; a job
	                     the holder's job, and stable route metrics   that is killed; a route that stays behind
	justReturned         5 s after the two nodes have met again       a failback to a node that flaps
	rollingOut           the other servers' switch, at most 5 s       a failback by a mix of two configurations
	notBetterOff         a path and a check that are no worse here;   a move to a node that clients do not reach,
	                     4 s after a change of the path               or for a fault that both nodes have
	failbackDelayed      failback-delay                               a second interruption soon after a failover
	lanUnconfirmed       a few seconds of responses on each LAN       a failback to a port that forwards nothing yet
	recallUnsettled      10 s of a fault on all undrained nodes;      a move to a drained node and back for a
	                     1 min after its repair                       link that flaps
	notPrechecked        a passed check, at most 1 s old              a move to a program that has died meanwhile
	leaseNotReturned     the release of this node's ending lease      a reset by the watchdog after a verified stop
	votersHaveConfirmed  a poll of the voters, at most 50 ms old      a stop of a strict unit that gets no new lease

Of these, only rankJustChanged, networkChanges, leaseNotReturned and the precheck of a required check can delay a failover
from a lost node.

These undo a move that has begun:

	rule                 acts                                         prevents
	holderReturned       before the start, if the holder's srrd       an interruption by a mere restart of srrd
	                     was only restarting
	yieldsToRival        in a contest; the rival waits 2 s            an interruption of the node that has the clients
	giveUpClaim          after 2 s + T without a path to clients      the isolated side wins when a partition ends
	watchResponses       after 6 s + T of failed probes from          an outage without end on a node that passes its
	                     outside, or 22 s + T with FRR                check, and that clients do not reach
	returnUnpublished    when the first publish fails                 clients are directed to a node that has stopped

docs/internals/decisions has the alternatives that were rejected.
*/
package node
