package server

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"testing"

	"srr/internal/mirror"
	"srr/internal/transport/wiretest"
)

var goldenBitmap = mirror.DirtyBitmap{0x8000000000000001, 2}

// goldenGreetings are pointers to the JSON messages, with every field that was released.
func goldenGreetings() map[string]any {
	unfit := &reply{}
	unfit.Unfit = "/dev/sdb is not empty"
	return map[string]any{
		"hello":            &greeting{Hello: mirror.Hello{Mirror: "m", ID: "c2", Epoch: 7, Number: 1 << 60}},
		"question":         &greeting{Question: &Request{Service: "disk", Size: 1 << 40, Overwrite: true}},
		"reply welcome":    &reply{Marks: encodeBitmap(goldenBitmap), Forgot: true},
		"reply error":      &reply{Error: "its copy is being opened"},
		"reply superseded": &reply{Error: "superseded", Epoch: 8},
		"reply fit":        &reply{},
		"reply unfit":      unfit,
	}
}

var goldenOps = map[string]mirror.Op{
	"write":         {Kind: mirror.Write, Number: 1, Off: 1 << 33, Length: 4096},
	"durable write": {Kind: mirror.Write, Number: 1 << 40, Off: 4096, Length: 1 << 20, Durable: true},
	"flush":         {Kind: mirror.Flush, Number: 3},
	"fill":          {Kind: mirror.Resync, Number: 4, Off: 8192, Length: 8192},
	"equal":         {Kind: mirror.ResyncDone, Number: 5},
	"clear":         {Kind: mirror.Clear, Number: 6},
}

// goldenOp is the header of an op, and for Clear the bitmap behind it.
func goldenOp(op mirror.Op) []byte {
	if op.Kind == mirror.Clear {
		bitmap := encodeBitmap(goldenBitmap)
		return append(appendOp(nil, &op, len(bitmap), false), bitmap...)
	}
	return appendOp(nil, &op, int(op.Length), false)
}

var goldenResults = map[string]error{"answer": nil, "answer failed": errors.New("input/output error")}

// TestReleasedGreetings: JSON may gain fields, which the released version ignores, and must keep all others.
func TestReleasedGreetings(t *testing.T) {
	released := wiretest.Released(t)
	if got := string(released["alpn"]); got != Protocol {
		t.Errorf("ALPN %s, released as %s", Protocol, got)
	}
	for name, want := range goldenGreetings() {
		got := reflect.New(reflect.TypeOf(want).Elem()).Interface()
		if err := readGreeting(bytes.NewReader(released[name]), got); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s is decoded as %+v (%v), want %+v", name, got, err, want)
		}
		var b bytes.Buffer
		var now json.RawMessage
		if err := errors.Join(writeGreeting(&b, want), readGreeting(&b, &now)); err != nil {
			t.Fatal(err)
		}
		if old := released[name][4:]; !hasFields(now, old) {
			t.Errorf("%s is encoded as %s, released as %s", name, now, old)
		}
	}
}

// hasFields reports whether a JSON value has all that another one has.
func hasFields(got, want json.RawMessage) bool {
	var gotFields, wantFields map[string]json.RawMessage
	if json.Unmarshal(want, &wantFields) != nil || json.Unmarshal(got, &gotFields) != nil {
		return bytes.Equal(got, want)
	}
	for name, value := range wantFields {
		if !hasFields(gotFields[name], value) {
			return false
		}
	}
	return true
}

func TestReleasedOps(t *testing.T) {
	released := wiretest.Released(t)
	for name, want := range goldenOps {
		if got := goldenOp(want); !bytes.Equal(got, released[name]) {
			t.Errorf("%s is encoded as %x, released as %x", name, got, released[name])
		}
		if got, _, _, err := readHeader(bytes.NewReader(released[name]), 1<<40); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s is decoded as %+v (%v), want %+v", name, got, err, want)
		}
	}
	if got, err := decodeBitmap(released["clear"][opLength:], 128); err != nil || !reflect.DeepEqual(got, goldenBitmap) {
		t.Errorf("the dirty bitmap is decoded as %x (%v)", got, err)
	}
	for name, want := range goldenResults {
		if got := appendResult(nil, opResult{number: 1 << 40, failed: want}); !bytes.Equal(got, released[name]) {
			t.Errorf("%s is encoded as %x, released as %x", name, got, released[name])
		}
		if got, err := readResult(bytes.NewReader(released[name])); err != nil || got.number != 1<<40 || fmt.Sprint(got.failed) != fmt.Sprint(want) {
			t.Errorf("%s is decoded as %+v (%v)", name, got, err)
		}
	}
}
