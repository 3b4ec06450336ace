package server

import (
	"srr/internal/base/compat"
	"srr/internal/mirror"
)

// describe returns an error as it is sent to another process: a text for operators, and a code for programs.
func describe(err error) (string, mirror.FaultCode) {
	if err == nil {
		return "", ""
	}
	return err.Error(), mirror.CodeOf(err)
}

// receivedCode returns the code of an error that another process has sent. An older version sends only the text.
func receivedCode(text string, code mirror.FaultCode) mirror.FaultCode {
	switch {
	case code != "" || text == "":
		return code
	case compat.LeaseEnded(text):
		return mirror.FaultLease
	case compat.StaleReplica(text):
		return mirror.FaultStale
	case compat.UnrecordedReplica(text):
		return mirror.FaultUnrecorded
	case compat.NoRecordYet(text):
		return mirror.FaultNoRecordYet
	case compat.DeviceOccupied(text):
		return mirror.FaultOccupied
	}
	return mirror.FaultOther
}
