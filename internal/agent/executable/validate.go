package executable

import "srr/internal/base/safepath"

// Validate returns an error unless the path is a program that only root can change.
func Validate(path string) error { return safepath.Program(path) }
