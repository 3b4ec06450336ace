package identity

import (
	"errors"
	"io/fs"
	"os"
)

// readableByOthers cannot tell: the mode of a file does not reflect its access control list.
func readableByOthers(fs.FileInfo) bool { return false }

// lockExclusively is needed only by members, which run on Linux.
func lockExclusively(*os.File) error { return errors.ErrUnsupported }
