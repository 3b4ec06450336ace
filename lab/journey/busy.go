package journey

import (
	"context"
	"errors"
	"fmt"
	"syscall"
	"time"

	"srr/lab/poll"
)

// calibrationTime covers the start of a guest's kernel, up to the calibration of its clock.
const calibrationTime = 5 * time.Second

func busyLoop(i int) string { return fmt.Sprint("busy-", i) }

// startBusyLoops runs them as processes of the lab, so they end with it. Each has its own session, like a guest: with
// autogroup scheduling it then gets an equal share of the CPUs.
func (s *site) startBusyLoops() error {
	for i := range s.BusyLoops {
		if _, err := s.lab.Start(client, busyLoop(i), "sh", "-c", "while :; do :; done"); err != nil {
			return err
		}
	}
	return nil
}

func (s *site) signalBusyLoops(sig syscall.Signal) (err error) {
	for i := range s.BusyLoops {
		err = errors.Join(err, s.lab.Signal(client, busyLoop(i), sig))
	}
	return err
}

// powerOn boots a guest again. The busy loops rest while its kernel calibrates the clock: a wrong rate breaks all timers.
func (s *site) powerOn(ctx context.Context, name string) error {
	if err := s.signalBusyLoops(syscall.SIGSTOP); err != nil {
		return err
	}
	booting, booted := context.WithCancel(ctx)
	resumed := make(chan error, 1)
	go func() {
		_ = poll.Sleep(booting, calibrationTime)
		resumed <- s.signalBusyLoops(syscall.SIGCONT)
	}()
	err := s.guests[name].PowerOn(ctx)
	booted()
	return errors.Join(err, <-resumed)
}
