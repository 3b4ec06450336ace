// Command srrctl shows and controls a cluster of srrd daemons.
package main

import (
	"context"
	"os"
	"os/signal"
	"syscall"

	"srr/internal/cli"
)

func main() {
	interrupts := []os.Signal{os.Interrupt, syscall.SIGTERM}
	if !signal.Ignored(syscall.SIGHUP) { // a command withdraws its request also when the terminal is lost
		interrupts = append(interrupts, syscall.SIGHUP)
	}
	ctx, stop := signal.NotifyContext(context.Background(), interrupts...)
	code := cli.Run(ctx, cli.System())
	stop()
	os.Exit(code)
}
