// Package sighup catches SIGHUP from the start of the process. The initialization of all packages takes tens of
// milliseconds on a busy host, and a reload requested in that time would end srrd.
//
// The package is initialized before almost every other one, because it imports so little. Keep it that way.
package sighup

import (
	"os"
	"os/signal"
	"syscall"
)

var (
	ignored = signal.Ignored(syscall.SIGHUP) // by the parent, such as nohup
	signals = make(chan os.Signal, 1)
)

func init() { signal.Notify(signals, syscall.SIGHUP) }

// Signals returns the channel of the signal, including one that has arrived before main.
func Signals() <-chan os.Signal {
	signal.Notify(signals, syscall.SIGHUP) // in case of an earlier Release
	return signals
}

// Release restores the signal's original action, for a command that is not the daemon.
func Release() {
	signal.Stop(signals)
	if ignored {
		signal.Ignore(syscall.SIGHUP)
	} else if len(signals) > 0 {
		_ = syscall.Kill(os.Getpid(), syscall.SIGHUP) // cannot fail
	}
}
