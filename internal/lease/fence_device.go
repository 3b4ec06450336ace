package lease

import (
	"crypto/sha256"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// FenceDevice is the fence device of a node, as configured on this node. The caller combines several into one.
type FenceDevice struct {
	Node string
	// Config identifies the agent and its non-secret options. It must be equal on all nodes that use the same device.
	Config string
	// Host identifies the machine that has the node's name. It must stay the same across reboots and while the node
	// is unreachable, and change when the machine is replaced. Empty: unknown, and the device counts as unverified.
	Host string
	// Timeout bounds each run of the agent for a service that requires fencing.
	Timeout time.Duration
}

// Verification tells whether a manual fencing operation has shown that a device controls its node.
type Verification uint8

// The verification states. Only a Verified device is used automatically.
const (
	VerificationUnknown Verification = iota // no majority has responded yet, or FenceDevice.Host is unknown
	Unverified
	ConfigChanged // it was verified with another agent or other options
	HostChanged   // it was verified for another machine of that name
	Verified
)

// FenceStatus describes a device for display and alarms.
type FenceStatus struct {
	Node          string
	Verification  Verification
	Took          time.Duration // from "off" to the proof, in the verification; 0: not measured
	Window        time.Duration // how long that may take in a failover
	Active        bool          // this node is fencing the node now
	InMaintenance bool          // according to the node's HostFacts
	Last          FenceResult   // of this process's last operation; At is 0 if there was none
}

// device is the state of one FenceDevice.
type device struct {
	FenceDevice
	watch     *Claim          // reads the verification record
	timing    *Claim          // reads the timing record
	host      *Claim          // reads the HostFacts; nil: they are not needed
	operation *FenceOperation // nil: none
	last      FenceResult
	retry     time.Duration // earliest start of the next automatic operation
	due       time.Duration // when a lost node will have been silent for long enough; never: it is not waited for
}

// verificationKey names the voters' record for the device of a node. No service name contains a dot.
func verificationKey(node string) string { return "fence." + node }

// timingKey names the record with the fingerprint and the duration of the last verification. It is a record of its own
// because nodes of 1.0.0 compare the whole verification record with their fingerprint.
func timingKey(node string) string { return "fence-time." + node }

// fenceWindow is how long the agent may run in a failover: what is left of the reservation when the lockout begins.
func (t term) fenceWindow() time.Duration {
	return withinDrift(ReservedFor(t.length) - fenceAfter(max(t.length, t.equivalent())))
}

// withinDrift shortens a voter's time by a margin that covers a clock drift of 2 % each way.
func withinDrift(d time.Duration) time.Duration { return d * 95 / 100 }

// fingerprint is the data of the verification record.
func (d *FenceDevice) fingerprint() string {
	return fmt.Sprintf("%x %x", sha256.Sum256([]byte(d.Host)), sha256.Sum256([]byte(d.Config)))
}

// withRecordedHost completes the device of a node that has not been heard. Two different hosts count as unknown.
func (d *device) withRecordedHost() FenceDevice {
	known := d.FenceDevice
	switch recorded := d.recordedHost().Host; {
	case known.Host == "":
		known.Host = recorded
	case recorded != "" && recorded != known.Host:
		known.Host = ""
	}
	return known
}

func (d *device) verification() Verification {
	if d.watch.seen == nil {
		return VerificationUnknown
	}
	known := d.withRecordedHost()
	stored, own := d.watch.seen[0].Record.Data, known.fingerprint()
	host, _, _ := strings.Cut(own, " ")
	switch {
	case stored == "":
		return Unverified
	case known.Host == "":
		return VerificationUnknown
	case stored == own:
		return Verified
	case strings.HasPrefix(stored, host):
		return ConfigChanged
	}
	return HostChanged
}

// timingData is the data of the timing record. The duration is in milliseconds, rounded up.
func (d *FenceDevice) timingData(took time.Duration) string {
	return fmt.Sprintf("%s %d", d.fingerprint(), (took + time.Millisecond - 1).Milliseconds())
}

// took returns the duration that was measured for this very device; 0: there is none.
func (d *device) took() time.Duration {
	if d.timing.seen == nil || d.verification() != Verified {
		return 0
	}
	text, own := strings.CutPrefix(d.timing.seen[0].Record.Data, d.fingerprint()+" ")
	milliseconds, err := strconv.ParseUint(text, 10, 32)
	if !own || err != nil {
		return 0
	}
	return time.Duration(milliseconds) * time.Millisecond
}
