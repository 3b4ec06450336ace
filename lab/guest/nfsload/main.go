// Command nfsload is the workload of the NFS journey, inside its guests.
//
//	nfsload write FILE SAME LOG   holds a lock on FILE and appends records; SAME is that file through another client
//	nfsload verify FILE N         prints the numbers of those among the first N records that are missing or damaged
//	nfsload signals FILE          writes and syncs while it receives signals
//
// write and signals run until SIGTERM.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"os/signal"
	"strconv"
	"syscall"
)

func main() {
	log.SetPrefix("nfsload: ")
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	err := run(ctx, os.Args[1:])
	stop()
	if err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context, args []string) error {
	switch {
	case len(args) == 4 && args[0] == "write":
		events, err := os.Create(args[3])
		if err != nil {
			return err
		}
		defer events.Close()
		return writeLocked(ctx, args[1], args[2], log.New(events, "", 0))
	case len(args) == 3 && args[0] == "verify":
		n, err := strconv.Atoi(args[2])
		if err != nil {
			return err
		}
		lost, err := lostRecords(args[1], n)
		for _, i := range lost {
			fmt.Println(i)
		}
		return err
	case len(args) == 2 && args[0] == "signals":
		return writeUnderSignals(ctx, args[1])
	}
	return errors.New("usage: write FILE SAME LOG, verify FILE N, or signals FILE")
}
