package disk

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"

	"srr/internal/api"
)

// Outcome is the final state of the records and of the disk.
type Outcome struct {
	Acknowledged, Lost int
	Clean, Equal       bool // the file system is clean; the replicas are equal
}

func (o Outcome) String() string {
	state, copies := "clean", "equal"
	if !o.Clean {
		state = "damaged"
	}
	if !o.Equal {
		copies = "different"
	}
	return fmt.Sprintf("acknowledged %d, lost %d, file system %s, copies %s", o.Acknowledged, o.Lost, state, copies)
}

// verify reads all records, stops the web server, and inspects the replicas directly.
func (b *bed) verify(ctx context.Context, log io.Writer) (out Outcome, err error) {
	b.writer.Stop()
	lost, err := b.writer.Lost(ctx)
	if err != nil {
		return out, err
	}
	c := b.Client(nodes[0])
	defer c.Close()
	if _, err := c.Do(ctx, api.Request{Verb: api.Stop, Unit: group}); err != nil {
		return out, err
	}
	err = polling.Wait(ctx, "the disk to be unmounted", func() error {
		for _, name := range nodes { // a node that is stopping it still writes
			if i := b.Instance(ctx, name, disk); i == nil || !strings.HasSuffix(i.State, "/stopped") {
				return fmt.Errorf("%s does not say that it has stopped", name)
			}
		}
		return nil
	})
	if err != nil {
		return out, err
	}
	out = Outcome{Acknowledged: b.writer.Acknowledged(), Lost: len(lost), Equal: true}
	first, err := b.replicaData(nodes[0])
	for _, name := range nodes[1:] {
		data, readErr := b.replicaData(name)
		out.Equal, err = out.Equal && bytes.Equal(data, first), errors.Join(err, readErr)
	}
	if err != nil {
		return out, err
	}
	out.Clean, err = b.clean(ctx, first, log)
	return out, err
}

// header is the size of a replica's header, before its data.
const header = 1 << 20

// replicaData returns the durable data of a node's replica.
func (b *bed) replicaData(name string) ([]byte, error) {
	if g := b.guests[name]; g != nil {
		return g.Disks[1].Durable()[header:], nil
	}
	data, err := os.ReadFile(b.file(name))
	return data[min(header, len(data)):], err
}

// clean runs e2fsck on a file system.
func (b *bed) clean(ctx context.Context, data []byte, log io.Writer) (bool, error) {
	file := b.lab.Path(nodes[0], "copy.img")
	if err := os.WriteFile(file, data, 0o600); err != nil {
		return false, err
	}
	out, err := exec.CommandContext(ctx, "e2fsck", "-fn", file).CombinedOutput()
	if _, damaged := errors.AsType[*exec.ExitError](err); damaged {
		fmt.Fprintf(log, "\n%s", out)
		return false, nil
	}
	return err == nil, err
}
