package agent

import "context"

// FileUser is an agent that knows which files and accounts configure its service. The nodes compare them.
type FileUser interface {
	// Files may block even after ctx has ended. The result must not be modified.
	Files(ctx context.Context) ([]Files, error)
}

// Files is the configuration of one program or systemd unit. A path need not exist, and its last part may be a pattern.
type Files struct {
	Definitions []string // the places of its unit files
	DropIns     []string // those in force
	// Words are those of all its command lines, in which variables are not expanded.
	Words            []string
	Environment      []string // NAME=VALUE
	EnvironmentFiles []string // later ones override earlier ones, and all override Environment
	WorkingDirectory string
	User, Group      string
	// Name, without instance and suffix, and PIDFile hint at the user of a program that drops its privileges itself.
	Name, PIDFile string
	// Mounts are the mount points that its start mounts if necessary.
	Mounts []string
}
