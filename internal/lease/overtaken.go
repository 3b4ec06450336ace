package lease

// Overtaken returns the units whose lease, as voters have answered since the last Tick or Set, went to another
// node before this one had released it. Changes does not distinguish that from a release.
func (h *Manager) Overtaken() (units []string) {
	for _, u := range h.sorted {
		if u.claim != nil && u.claim.End() == Overtaken {
			units = append(units, u.unit)
		}
	}
	return units
}
