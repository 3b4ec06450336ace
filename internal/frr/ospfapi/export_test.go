package ospfapi

import "context"

// Call sends a request, waits for the reply, and returns the sequence number.
func (c *Client) Call(ctx context.Context, r Request) (seq uint32, err error) {
	return c.request(ctx, r.kind, r.body)
}

// OpaqueID returns the opaque ID of a type 9, 10 or 11 LSA.
func (l *LSA) OpaqueID() uint32 { return l.ID & 0xffffff }
