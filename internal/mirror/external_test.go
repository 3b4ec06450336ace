package mirror

import (
	"encoding/json"
	"errors"
	"reflect"
	"testing"
)

func externalRecord() Record {
	r := Record{Mirror: "m", Adopted: "f", Copies: []Replica{{Node: "n1", ID: "a", Good: true, New: true}}}
	r.Externalize(2<<20+512, SectorSize)
	return r
}

// TestExternalRecord: released versions decode a record into such a struct, and refuse one without replicas.
func TestExternalRecord(t *testing.T) {
	r := externalRecord()
	if got, err := Parse(r.String()); err != nil || !reflect.DeepEqual(got, r) || r.Size != 2<<20+BlockSize || r.Usable() != 2<<20+512 {
		t.Errorf("%s is decoded as %+v, %v", r.String(), got, err)
	}
	var released struct {
		Mirror string
		Copies []Replica
	}
	if err := json.Unmarshal([]byte(r.String()), &released); err != nil || released.Mirror != "" || released.Copies != nil {
		t.Errorf("a released version reads %+v, %v", released, err)
	}
}

func TestDistrustedNeedsAccept(t *testing.T) {
	r := externalRecord()
	r.Copies[0].New = false
	h := r.NewHead(&r.Copies[0], Geometry{Size: r.Size, Region: minRegion})
	if err := r.MayStartFrom("n1", h.Generation); err != nil {
		t.Fatal(err)
	}
	h = h.Distrust("mounted")
	if err := r.MayStartFrom("n1", h.Generation); !errors.As(err, new(*StaleError)) {
		t.Errorf("before its first generation was recorded: %v", err)
	}
	rebuilt, err := Adopt("n1", map[string]Head{"n1": h}, "0123456789abcdef")
	if err != nil || rebuilt.Usable() != r.Usable() || rebuilt.Sector != r.Sector {
		t.Errorf("the record from its header is %s, %v", rebuilt.String(), err)
	}
}

func TestGrowthSynchronizesThePadding(t *testing.T) {
	r := externalRecord()
	if err := r.Grow(4 << 20); err != nil || r.Fresh != 2<<20 || r.Usable() != 4<<20 {
		t.Errorf("%s, %v", r.String(), err)
	}
}
