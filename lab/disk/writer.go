// Package disk shows that a mirrored disk loses no acknowledged record, whichever nodes lose power.
package disk

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"strconv"
	"strings"
	"sync"
	"time"

	"srr/lab"
)

const (
	// writers is the number of concurrent requests.
	writers = 4
	// writeTimeout is for one request. It allows for emulated CPUs.
	writeTimeout = 15 * time.Second
)

// Writer is a client that writes numbered records through a web server until it is stopped, and remembers which were
// acknowledged. No record is written twice.
type Writer struct {
	url     string
	client  http.Client
	cancel  context.CancelFunc
	running sync.WaitGroup

	mu           sync.Mutex
	next         int
	acknowledged []int
}

// StartWriter begins to write from the lab's client.
func StartWriter(l *lab.Lab, server netip.Addr) *Writer {
	ctx, cancel := context.WithCancel(context.Background())
	w := &Writer{url: "http://" + server.String(), cancel: cancel}
	// Each request has its own connection: the server may have failed over.
	w.client.Transport = &http.Transport{DialContext: l.Dial(l.Topology().Client().Name), DisableKeepAlives: true}
	for range writers {
		w.running.Go(func() { w.run(ctx) })
	}
	return w
}

func (w *Writer) run(ctx context.Context) {
	for ctx.Err() == nil {
		w.mu.Lock()
		w.next++
		number := w.next
		w.mu.Unlock()
		record := strconv.Itoa(number)
		if answer, err := w.get(ctx, "/write?"+record); err != nil || answer != record+"\n" {
			select {
			case <-ctx.Done():
			case <-time.After(100 * time.Millisecond):
			}
			continue
		}
		w.mu.Lock()
		w.acknowledged = append(w.acknowledged, number)
		w.mu.Unlock()
	}
}

func (w *Writer) get(ctx context.Context, path string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, writeTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, w.url+path, nil)
	if err != nil {
		return "", err
	}
	answer, err := w.client.Do(req)
	if err != nil {
		return "", err
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if err == nil && answer.StatusCode != http.StatusOK {
		err = errors.New(answer.Status)
	}
	return string(text), err
}

// Acknowledged is the number of records acknowledged so far.
func (w *Writer) Acknowledged() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.acknowledged)
}

// More waits until n more records are acknowledged.
func (w *Writer) More(ctx context.Context, n int) error {
	want := w.Acknowledged() + n
	for w.Acknowledged() < want {
		select {
		case <-ctx.Done():
			return fmt.Errorf("wait for %d more records: %d are missing: %w", n, want-w.Acknowledged(), context.Cause(ctx))
		case <-time.After(50 * time.Millisecond):
		}
	}
	return nil
}

// Stop ends the writing. Records in flight count as unacknowledged.
func (w *Writer) Stop() {
	w.cancel()
	w.running.Wait()
}

// Lost reads all records from the server, and returns the acknowledged ones that are missing.
func (w *Writer) Lost(ctx context.Context) ([]int, error) {
	text, err := w.get(ctx, "/records")
	for tries := 1; err != nil && tries < 4; tries++ {
		// A node that has just booted may have no route to the client yet.
		text, err = w.get(ctx, "/records")
	}
	if err != nil {
		return nil, fmt.Errorf("read the records: %w", err)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	return missing(w.acknowledged, text), nil
}

// missing returns which numbers have no line in a text.
func missing(numbers []int, text string) (out []int) {
	there := map[string]bool{}
	for line := range strings.Lines(text) {
		there[line] = true
	}
	for _, number := range numbers {
		if !there[strconv.Itoa(number)+"\n"] {
			out = append(out, number)
		}
	}
	return out
}
