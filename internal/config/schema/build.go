package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/netip"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/invopop/jsonschema"

	"srr/internal/agent/ocf"
	"srr/internal/config"
)

const (
	namePattern     = `^[a-z0-9][a-z0-9_-]{0,31}$`
	durationPattern = `^(([0-9]+(\.[0-9]+)?(ns|us|ms|s|m|h))+|[0-9]+d)$`

	// requiredWhenMerged is the comment on a key that the schema cannot require, because per-node may supply it.
	requiredWhenMerged = "Required, unless per-node sets it."
)

// build makes the schema of the main file.
func build() (*jsonschema.Schema, error) {
	r := &jsonschema.Reflector{
		FieldNameTag: "yaml", RequiredFromJSONSchemaTags: true,
		Anonymous: true, DoNotReference: true, ExpandedStruct: true, Mapper: leaf,
	}
	for _, dir := range []string{"./internal/config", "./internal/agent"} {
		if err := r.AddGoComments("srr", dir); err != nil {
			return nil, fmt.Errorf("read comments: %w", err)
		}
	}
	const perNode = "srr/internal/config.ServiceSection.PerNode"
	r.CommentMap[perNode] = strings.Replace(r.CommentMap[perNode], "{keys}", perNodeKeys(), 1)
	s := r.Reflect(&config.File{})
	s.Title = "Configuration of an SRR node"
	annotate(s, reflect.TypeFor[config.File](), reflect.ValueOf(config.DefaultFile()).Elem())
	allowStorageWitness(s, r)
	return s, nil
}

// allowStorageWitness adds the mapping to the forms of a voter.
func allowStorageWitness(file *jsonschema.Schema, r *jsonschema.Reflector) {
	witness := r.Reflect(&config.StorageVoter{})
	witness.Version = ""
	witness.Description = "A storage witness."
	annotate(witness, reflect.TypeFor[config.StorageVoter](), reflect.ValueOf(config.StorageVoter{}))
	voters := file.Properties.Value("quorum").Properties.Value("voters")
	voter := voters.AnyOf[1].AdditionalProperties
	voter.AnyOf = append(voter.AnyOf, witness)
}

// perNodeKeys lists the keys that per-node accepts, except the two whose restrictions its description explains.
func perNodeKeys() string {
	keys := slices.DeleteFunc(config.PerNodeKeys(&config.ServiceSection{}), func(key string) bool { return key == "addresses" || key == "mirror" })
	return "`" + strings.Join(keys, "`, `") + "`"
}

// leaf maps the types that are written as text.
func leaf(t reflect.Type) *jsonschema.Schema {
	switch t {
	case reflect.TypeFor[time.Duration](), reflect.TypeFor[config.FailbackDelay]():
		return &jsonschema.Schema{AnyOf: []*jsonschema.Schema{{Type: "string", Pattern: durationPattern}, {Const: 0}}}
	case reflect.TypeFor[netip.Addr](), reflect.TypeFor[netip.AddrPort](), reflect.TypeFor[config.TCPTarget](), reflect.TypeFor[config.VoterAddress](),
		reflect.TypeFor[config.PeerAddress](), reflect.TypeFor[config.ServiceAddress]():
		return &jsonschema.Schema{Type: "string"}
	case reflect.TypeFor[config.ServiceOverride](), reflect.TypeFor[config.GroupOverride]():
		return &jsonschema.Schema{Type: "object"}
	case reflect.TypeFor[config.Rate]():
		return &jsonschema.Schema{Type: "string", Pattern: config.RatePattern}
	case reflect.TypeFor[ocf.Parameters]():
		return &jsonschema.Schema{
			Type: "object", PropertyNames: &jsonschema.Schema{Pattern: ocf.ParameterName.String()},
			AdditionalProperties: &jsonschema.Schema{AnyOf: []*jsonschema.Schema{{Type: "string"}, {Type: "number"}, {Type: "boolean"}}},
		}
	}
	return nil
}

var addressList = &jsonschema.Schema{Type: "array", Items: &jsonschema.Schema{Type: "string"}}

// short is the schema of the short form of values that have two forms.
var short = map[reflect.Type]*jsonschema.Schema{
	reflect.TypeFor[config.MediumLoss]():    {Const: "stop"},
	reflect.TypeFor[config.FailbackDelay](): {Const: "never"},
	reflect.TypeFor[config.AnycastValue]():  {Type: "boolean"},
	reflect.TypeFor[config.ScopeValue]():    {Const: "as"},
	reflect.TypeFor[config.HTTPCheck]():     {Type: "string", Format: "uri-reference"},
	reflect.TypeFor[config.WebhookValue]():  {Type: "string", Format: "uri"},
	reflect.TypeFor[config.DNSCheck]():      {Type: "string"},
	reflect.TypeFor[config.TCPTarget]():     {Type: "integer", Minimum: "1", Maximum: "65535"},
	reflect.TypeFor[config.Voters]():        {Type: "array", Items: &jsonschema.Schema{Type: "string", Pattern: namePattern}},
	reflect.TypeFor[config.PeerAddress]():   addressList,
	reflect.TypeFor[config.VoterAddress]():  addressList,
	reflect.TypeFor[config.AreaID]():        {Type: "string"},
	reflect.TypeFor[config.StatusText]():    {Type: "integer", Minimum: "100", Maximum: "599"},
}

// annotate adds the constraints and defaults from the struct tags and from value to the schema of type t.
func annotate(s *jsonschema.Schema, t reflect.Type, value reflect.Value) {
	switch {
	case t.Kind() == reflect.Pointer:
		annotate(s, t.Elem(), fresh(t.Elem(), value))
		return
	case t.Kind() == reflect.Map && s.PropertyNames == nil:
		s.PropertyNames = &jsonschema.Schema{Pattern: namePattern}
		annotate(s.AdditionalProperties, t.Elem(), reflect.Zero(t.Elem()))
	case t.Kind() == reflect.Slice:
		annotate(s.Items, t.Elem(), reflect.Zero(t.Elem()))
	case t.Kind() == reflect.Struct && s.Properties != nil:
		for _, f := range reflect.VisibleFields(t) {
			if p, ok := s.Properties.Get(f.Tag.Get("yaml")); ok {
				annotateField(s, p, f, value.FieldByIndex(f.Index))
			}
		}
	}
	if second := short[t]; second != nil {
		first := *s
		*s = jsonschema.Schema{Description: first.Description, AnyOf: []*jsonschema.Schema{second, &first}}
		first.Description = ""
	}
}

// fresh returns the loader's initial value of a section.
func fresh(t reflect.Type, value reflect.Value) reflect.Value {
	if !value.IsNil() {
		return value.Elem()
	}
	v := config.Fresh(reflect.New(t).Interface())
	return reflect.ValueOf(v).Elem()
}

func annotateField(owner, s *jsonschema.Schema, f reflect.StructField, value reflect.Value) {
	key := f.Tag.Get("yaml")
	switch f.Tag.Get("need") {
	case "required":
		owner.Required = append(owner.Required, key)
	case "merged":
		s.Comments = requiredWhenMerged
	}
	annotate(s, f.Type, value)
	if f.Type == reflect.TypeFor[config.NodeSection]() {
		one := uint64(1) // a witness has a name, others have a router ID
		s.MinProperties = &one
	}
	constrained := s
	if f.Type.Kind() == reflect.Slice {
		constrained = s.Items
	}
	if words := f.Tag.Get("oneof"); words != "" {
		for w := range strings.SplitSeq(words, "|") {
			constrained.Enum = append(constrained.Enum, w)
		}
	}
	if f.Type.Kind() == reflect.Int {
		s.Minimum, s.Maximum = json.Number(f.Tag.Get("min")), json.Number(f.Tag.Get("max"))
	}
	switch f.Tag.Get("is") {
	case "name":
		constrained.Pattern = namePattern
	case "path":
		s.Pattern = "^/"
	}
	if !value.IsZero() || f.Type == reflect.TypeFor[int]() && f.Tag.Get("need") == "" {
		s.Default = defaultOf(value)
	}
}

// defaultOf writes a default as it would be written in the file; nil for none.
func defaultOf(v reflect.Value) any {
	switch x := v.Interface().(type) {
	case time.Duration:
		return config.DurationText(x)
	case netip.AddrPort:
		return x.String()
	case string, bool, int:
		return x
	}
	return nil
}

// confD is the schema of the files in conf.d, from that of the main file.
func confD(main *jsonschema.Schema) *jsonschema.Schema {
	s := *main
	s.Title = "Further services of an SRR node"
	s.Required = nil
	s.Properties = jsonschema.NewProperties()
	for _, key := range []string{"groups", "services"} {
		if p, ok := main.Properties.Get(key); ok {
			s.Properties.Set(key, p)
		}
	}
	return &s
}

// allowEmpty permits null for sections and lists without required keys, as the loader does: users leave a key in place
// when they comment out its contents.
func allowEmpty(s *jsonschema.Schema) {
	if (s.Type == "object" || s.Type == "array") && len(s.Required) == 0 && s.MinProperties == nil {
		s.Extras = map[string]any{"type": []string{s.Type, "null"}}
		s.Type = ""
	}
	allowEmptyIn(s)
}

func allowEmptyIn(s *jsonschema.Schema) {
	for p := s.Properties.Oldest(); p != nil; p = p.Next() {
		allowEmpty(p.Value)
	}
	if s.Items != nil {
		allowEmpty(s.Items)
	}
	if s.AdditionalProperties != nil {
		allowEmpty(s.AdditionalProperties)
	}
	for _, form := range s.AnyOf { // a value with several forms cannot be null
		allowEmptyIn(form)
	}
}

func marshal(s *jsonschema.Schema) ([]byte, error) {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	e.SetIndent("", "  ")
	err := e.Encode(s)
	return b.Bytes(), err
}
