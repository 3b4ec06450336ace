package api

import "srr/internal/base/routerid"

// Survey is the network topology according to the responding node's link-state database.
type Survey struct {
	Points []Point `json:"points"`
	Lines  []Line  `json:"lines"`
	Ways   []Way   `json:"ways,omitempty"` // one for each requested address
}

// Way is the path that packets take to an address.
type Way struct {
	Path []int  `json:"path"` // indices into Points
	End  string `json:"end"`  // outcome: "delivered", "no route", …
}

// Point is a vertex of the topology: a router or a transit network.
type Point struct {
	RouterID routerid.ID `json:"router_id,omitzero"` // missing for a network
	Network  string      `json:"network,omitempty"`  // prefix
	ID       string      `json:"id"`                 // router ID, or area and link-state ID
	Name     string      `json:"name,omitempty"`     // of a router that is not a node, if it is known
	Areas    []string    `json:"areas"`
	Border   bool        `json:"border,omitempty"`   // area border router
	External bool        `json:"external,omitempty"` // AS boundary router
}

// Line is an edge between two points, given by their indices.
type Line struct {
	From int    `json:"from"`
	To   int    `json:"to"`
	Cost uint32 `json:"cost,omitempty"` // from From to To
	Back uint32 `json:"back,omitempty"`
}
