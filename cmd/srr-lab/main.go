// Command srr-lab builds small networks with real routers in network namespaces, injects faults, and shows and measures
// the outage that a client sees.
package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"srr/lab"
)

func main() {
	lab.RunHelper()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := root().ExecuteContext(ctx); err != nil {
		fmt.Fprintln(os.Stderr, "srr-lab:", err)
		os.Exit(1)
	}
}
