package lan

import (
	"strconv"
	"testing"
)

func TestEarlyAddressYieldsToAnotherHost(t *testing.T) {
	s := newStandby()
	for key, value := range quietSettings {
		s.settings[key] = strconv.Itoa(value)
	}
	s.settings["route_localnet"] = "0"
	w := s.wanted[0]
	w.Announce = true
	w.Early = true
	l, err := s.linkOf(w)
	if err != nil {
		t.Fatal(err)
	}
	c := &claim{link: l}
	if got, _ := s.admit(w, c); !got.Early {
		t.Fatal("the address is hidden, want it shown while it is probed")
	}
	c.contested(s.now()+1, stranger)
	if got, _ := s.admit(w, c); got.Early {
		t.Error("the address is shown, want it hidden while another host answers for it")
	}
}
