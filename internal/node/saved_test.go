package node_test

import (
	"encoding/json"
	"math/rand/v2"
	"reflect"
	"testing"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/medium"
	"srr/internal/node"
	"srr/internal/service"
)

// TestSavedComesBack writes values with any of their fields set, and reads them again.
func TestSavedComesBack(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	for range 2000 {
		var s node.Saved
		fill(r, reflect.ValueOf(&s).Elem())
		got, err := node.Decode(node.Encode(map[string]node.Saved{"key": s}))
		if err != nil {
			t.Fatal(err)
		}
		if s != (node.Saved{}) && got["key"] != s {
			t.Fatalf("wrote %+v\nread  %+v", s, got["key"])
		}
	}
}

// fill sets about half of the fields.
func fill(r *rand.Rand, v reflect.Value) {
	if r.IntN(2) == 0 && v.Kind() != reflect.Struct {
		return
	}
	switch x := v.Addr().Interface().(type) {
	case *time.Time:
		*x = time.Unix(r.Int64N(1<<32), 0).UTC()
		return
	case *service.State:
		for *x = 255; !x.Valid(); {
			*x = service.State(r.IntN(20))
		}
		return
	}
	switch v.Kind() {
	case reflect.Struct:
		for _, field := range v.Fields() {
			fill(r, field)
		}
	case reflect.Array:
		for i := range v.Len() {
			fill(r, v.Index(i))
		}
	case reflect.Bool:
		v.SetBool(true)
	case reflect.String:
		v.SetString("kein Gerät: <\"/dev/nichts\">")
	case reflect.Int, reflect.Int64:
		v.SetInt(r.Int64())
	case reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64:
		v.SetUint(r.Uint64() >> (64 - v.Type().Bits()))
	default:
		panic("fill " + v.Type().String())
	}
}

// TestSavedByTheRelease reads what commit 4c35378 wrote after `srrctl stop old`.
func TestSavedByTheRelease(t *testing.T) {
	const key = "unit/service/old"
	got, err := node.Decode(map[string]json.RawMessage{key: json.RawMessage(
		`{"claim":1,"intent":{"Kind":2,"Version":{"Counter":1,"Stopped":true,"Incarnation":1797825452364,"Author":"10.0.0.1"},"Target":"0.0.0.0","Until":"0001-01-01T00:00:00Z","Author":"root","Reason":"wird nicht mehr gebraucht"},"unit":{"Name":"old","Group":false}}`)})
	if err != nil {
		t.Fatal(err)
	}
	want := node.Saved{
		Claim: 1, Unit: service.Unit{Name: "old"},
		Intent: medium.Intent{
			Kind: medium.IntentStopped, Author: "root", Reason: "wird nicht mehr gebraucht",
			Version: medium.IntentVersion{Counter: 1, Stopped: true, Incarnation: 1797825452364, Author: routerid.ID(10<<24 | 1)},
		},
	}
	if got[key] != want {
		t.Errorf("read %+v\nwant %+v", got[key], want)
	}
}
