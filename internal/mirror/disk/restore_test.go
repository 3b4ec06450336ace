package disk

import (
	"errors"
	"os"
	"testing"
)

func TestDeletedMetadataIsRestored(t *testing.T) {
	l := plainDevice(t, adoptedSize)
	d := l.adopted(t)
	d.Clear(d.Bitmap())
	check(t, errors.Join(d.WriteAt(blockOf(1), 1<<20, false), os.Remove(l.Metadata), os.WriteFile(l.Metadata, []byte("other"), 0o600)))
	if _, err := d.RestoreMetadata(); err == nil || string(contentOf(t, l.Metadata)) != "other" {
		t.Errorf("another file must be reported, and left alone: %v", err)
	}
	check(t, os.Remove(l.Metadata))
	if restored, err := d.RestoreMetadata(); !restored || d.Gone() {
		t.Fatalf("the file is not restored: %v", err)
	}
	if _, _, err := open(l.Metadata); err == nil {
		t.Error("the new file is not locked")
	}
	check(t, errors.Join(d.WriteAt(blockOf(1), 2<<20, false), d.Close()))
	if got := l.opened(t).Bitmap().Count(); got != 2 {
		t.Errorf("%d regions are dirty, want one from before the deletion and one from after it", got)
	}
}
