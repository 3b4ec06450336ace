package api

// The steps of MirrorFill, in their order. Each repeats the checks of create.
const (
	FillStepPlan   = "plan"   // changes nothing
	FillStepErase  = "erase"  // deletes the record of the mirror that is overwritten, which releases its devices
	FillStepCreate = "create" // after the copy
)

// Fill is a step of srrctl mirror create --fill. srrctl itself copies the data to the device.
type Fill struct {
	// Step is plan, erase or create.
	Step string `json:"step"`
	// ID is that of the plan, for create.
	ID string `json:"id,omitempty"`
	// Owners must have the same IDs on all nodes.
	Owners Owners `json:"owners"`
}

// Owners has numeric IDs by name.
type Owners struct {
	Users  map[string]uint32 `json:"users,omitempty"`
	Groups map[string]uint32 `json:"groups,omitempty"`
}

// FillPlan says where srrctl is to make the file system of a new mirror.
type FillPlan struct {
	// ID marks the copy on the device.
	ID string `json:"id"`
	// Boot is the boot ID of the host that has the device.
	Boot        string   `json:"boot"`
	Device      string   `json:"device"`
	SizeBytes   int64    `json:"size_bytes"`
	Mount       string   `json:"mount,omitempty"`
	MkfsOptions []string `json:"mkfs_options,omitempty"`
}
