package identity

import (
	"crypto/x509"
	"fmt"
	"slices"
	"time"
)

// InventoryItem describes one of this node's certificates or CRLs.
type InventoryItem struct {
	File    string // within the directory, such as node.crt
	Subject string // empty for a CRL
	Issuer  string
	Serial  string // hexadecimal, as in audit trails; for a CRL its number
	Begins  time.Time
	Ends    time.Time
	Names   []string // subject alternative names: URIs, DNS names, addresses
}

// Inventory lists this node's certificates and CRLs, its own certificates first.
func (s *Store) Inventory() []InventoryItem {
	m := s.current.Load()
	var out []InventoryItem
	if m.node != nil {
		out = append(out, inventoryItemOf(FileNode, m.node.Leaf))
	}
	if m.records != nil {
		out = append(out, inventoryItemOf(FileRecords, m.records.Certificate))
	}
	for _, c := range m.cluster {
		out = append(out, inventoryItemOf(FileCA, c))
	}
	for _, c := range m.users {
		out = append(out, inventoryItemOf(DirUsers, c))
	}
	for _, l := range m.lists {
		out = append(out, InventoryItem{File: FileCRLs, Issuer: l.Issuer.String(), Serial: fmt.Sprintf("%x", l.Number), Begins: l.ThisUpdate, Ends: l.NextUpdate})
	}
	return out
}

func inventoryItemOf(file string, c *x509.Certificate) InventoryItem {
	h := InventoryItem{
		File: file, Subject: c.Subject.String(), Issuer: c.Issuer.String(), Serial: fmt.Sprintf("%x", c.SerialNumber),
		Begins: c.NotBefore, Ends: c.NotAfter, Names: slices.Concat(c.DNSNames, addresses(c)),
	}
	for _, u := range c.URIs {
		h.Names = append(h.Names, u.String())
	}
	return h
}
