package lease

// Overtaken returns the units whose lease went to another node before this node released it, according to the responses
// since the last Tick or Set. Changes does not distinguish that from a release.
func (m *Manager) Overtaken() (units []string) {
	for _, u := range m.sorted {
		if u.claim != nil && u.claim.End() == Overtaken {
			units = append(units, u.unit)
		}
	}
	return units
}
