package lease

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"time"
)

// FenceDevice is the fence device of a node, as configured on this node.
type FenceDevice struct {
	Node string
	// Config identifies the agent and its non-secret options. It must be equal on all nodes that use the same device.
	Config string
	// Host identifies the machine that has the node's name. It must stay the same across reboots and while the node
	// is unreachable, and change when the machine is replaced. Empty: unknown, and the device counts as unverified.
	Host string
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
	Node         string
	Verification Verification
	Active       bool        // this node is fencing the node now
	Last         FenceResult // of this process's last operation; At is 0 if there was none
}

// device is the state of one FenceDevice.
type device struct {
	FenceDevice
	watch     *Claim          // reads the verification record
	operation *FenceOperation // nil: none
	last      FenceResult
	retry     time.Duration // earliest start of the next automatic operation
	due       time.Duration // when a lost node will have been silent for long enough; never: it is not waited for
}

// verificationKey names the voters' record for the device of a node. No service name contains a dot.
func verificationKey(node string) string { return "fence." + node }

// fingerprint is the data of the verification record.
func (d *FenceDevice) fingerprint() string {
	return fmt.Sprintf("%x %x", sha256.Sum256([]byte(d.Host)), sha256.Sum256([]byte(d.Config)))
}

func (d *device) verification() Verification {
	if d.watch.seen == nil {
		return VerificationUnknown
	}
	stored, own := d.watch.seen[0].Record.Data, d.fingerprint()
	host, _, _ := strings.Cut(own, " ")
	switch {
	case stored == "":
		return Unverified
	case d.Host == "":
		return VerificationUnknown
	case stored == own:
		return Verified
	case strings.HasPrefix(stored, host):
		return ConfigChanged
	}
	return HostChanged
}
