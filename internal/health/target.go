package health

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"syscall"
	"unicode"
	"unicode/utf8"

	"srr/internal/base/sockets"
	"srr/internal/service"
)

const maxText = 200

// Upf returns an Up result with a formatted text.
func Upf(format string, args ...any) Result {
	return Result{Health: service.Up, Text: oneLine(fmt.Sprintf(format, args...))}
}

// Downf returns a Down result with a formatted text.
func Downf(format string, args ...any) Result {
	return Result{Health: service.Down, Text: oneLine(fmt.Sprintf(format, args...))}
}

// timedOutf returns the Down result of a service that has not responded.
func timedOutf(format string, args ...any) Result {
	r := Downf(format, args...)
	r.TimedOut = true
	return r
}

// Unknownf returns the result of a check that could not be carried out.
func Unknownf(format string, args ...any) Result {
	return Result{Health: service.Unknown, Text: oneLine(fmt.Sprintf(format, args...))}
}

// localErrors indicate a problem of this host, not of the service.
var localErrors = []error{
	syscall.EMFILE, syscall.ENFILE, syscall.ENOBUFS, syscall.ENOMEM, syscall.EAGAIN,
	syscall.EADDRNOTAVAIL, syscall.EAFNOSUPPORT, syscall.EPROTONOSUPPORT,
	syscall.EPERM, syscall.EACCES, syscall.ENETDOWN,
}

// FromError classifies a failed network operation. A timeout is Down, since an unresponsive service is unusable. A
// check that was cancelled, or that this host could not carry out, is Unknown.
func FromError(ctx context.Context, err error) Result {
	var timeout net.Error
	var name *net.DNSError
	switch {
	case errors.Is(ctx.Err(), context.Canceled):
		return Unknownf("cancelled")
	case ctx.Err() != nil:
		return timedOutf("no answer in time: %v", err)
	case errors.As(err, &name):
		return Unknownf("could not check: %v", err)
	case errors.Is(err, syscall.ENETUNREACH):
		r := Unknownf("could not check: %v", err)
		r.NoRoute = true
		return r
	}
	for _, c := range localErrors { // before Timeout: EAGAIN claims to be one
		if errors.Is(err, c) {
			return Unknownf("could not check: %v", err)
		}
	}
	if errors.As(err, &timeout) && timeout.Timeout() {
		return timedOutf("no answer in time: %v", err)
	}
	return Downf("%v", err)
}

// Dial connects to HOST:PORT, without keep-alive probes. A name is looked up
// each time; a check should name an address.
func Dial(ctx context.Context, host sockets.Dialer, network, to string) (net.Conn, error) {
	return host.Dial(ctx, &net.Dialer{KeepAlive: -1}, network, to)
}

// oneLine sanitizes untrusted bytes for Result.Text.
func oneLine(s string) string {
	s = strings.Map(func(r rune) rune {
		if r == utf8.RuneError || !unicode.IsPrint(r) {
			return ' '
		}
		return r
	}, strings.ToValidUTF8(s, " "))
	s = strings.TrimSpace(s)
	if len(s) > maxText {
		s = strings.ToValidUTF8(s[:maxText], "")
	}
	return s
}
