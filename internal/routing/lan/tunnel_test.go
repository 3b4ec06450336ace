package lan

import (
	"fmt"
	"strings"
	"testing"

	"srr/internal/base/subnet"
	"srr/internal/routing"
)

func TestAddressOnATunnel(t *testing.T) {
	own := onEth0("192.0.2.1/24", false)
	own.Interface = "wg0"
	h := &host{sysctls: Linux{}, found: map[placement]finding{}}
	h.connect([]subnet.Connected{own}, nil)
	const remedy = "write 192.0.2.80 as a host route"
	for _, on := range []routing.LAN{{Bits: 24}, {Bits: 32, Interface: "wg0"}} {
		if _, err := h.find(vip, on); !strings.Contains(fmt.Sprint(err), remedy) {
			t.Errorf("%+v: the error is %v, want the remedy %q", on, err, remedy)
		}
	}
}
