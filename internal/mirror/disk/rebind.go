package disk

import (
	"cmp"
	"slices"

	"srr/internal/mirror"
)

// Rebind ties external metadata to a device that has another identity, as on another host or after it was copied. The
// content must prove that it is the same: all sealed blocks match, and they are not all zeros.
func (l Location) Rebind() error {
	if l.Metadata == "" {
		return nil
	}
	d, err := l.claim()
	if err != nil {
		return err
	}
	defer d.Close()
	if err := d.loadExternal(); mirror.CodeOf(err) != mirror.FaultForeign {
		return err
	}
	next := d.external.seal
	next.Identity = identify(d.file)
	found := d.observe(next.blocks())
	zeros := sampleOf(make([]byte, mirror.BlockSize), 0).Sum
	hasData := slices.ContainsFunc(found.samples, func(s sample) bool { return s.Sum != zeros })
	if evidence := next.refutedBy(found); evidence != "" || !hasData {
		return mirror.FaultForeign.Errorf("%s is not recognized as the device of the metadata in %s: %s. Check both paths",
			l.Device, l.Metadata, cmp.Or(evidence, "no block identifies it"))
	}
	return d.external.saveSeal(next)
}
