package disk

import "srr/internal/mirror/drbd"

// Content says what is on the device, for an operator who may have it erased; empty: nothing.
func (l Location) Content() string {
	if h, err := ReadHead(l.Device); err == nil {
		return "a replica of mirror " + h.Mirror
	}
	f, err := openToRead(l.Device, 0)
	if err != nil {
		return "unreadable data"
	}
	defer f.Close()
	size, err := sizeOf(f)
	if err != nil {
		return "unreadable data"
	}
	if used, err := hasLabels(f, size); err == nil && !used {
		return ""
	}
	if h, err := l.ReadHead(); err == nil && l.Describes(l.Device) {
		return "a replica of mirror " + h.Mirror
	}
	block := Aligned(drbd.BlockSize)
	if _, err := f.ReadAt(block, drbd.InternalAt(size)); err == nil && drbd.Present(block) {
		return "a DRBD replica"
	}
	return nameOf(l.Device, "data")
}

// Describes reports whether the external metadata is known to belong to a device, which need not be l.Device.
func (l Location) Describes(device string) bool {
	s, err := l.readSeal()
	if err != nil {
		return false
	}
	f, err := openToRead(device, 0)
	if err != nil {
		return false
	}
	defer f.Close()
	if s.Identity != "" {
		return identify(f) == s.Identity
	}
	block := Aligned(drbd.BlockSize)
	if _, err := f.ReadAt(block, s.DRBD.At); err != nil || s.DRBDDevice == 0 {
		return false
	}
	found, err := drbd.Parse(block)
	return err == nil && found.Device == s.DRBDDevice
}
