package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"reflect"
	"strings"

	"github.com/invopop/jsonschema"

	"srr/internal/api"
	"srr/internal/api/apiserver"
	"srr/internal/base/routerid"
)

type object = map[string]any

// document generates the OpenAPI document. The working directory must be the repository root.
func document() ([]byte, error) {
	r := &jsonschema.Reflector{Mapper: leaf, AllowAdditionalProperties: true}
	if err := r.AddGoComments("srr", "./internal/api"); err != nil {
		return nil, fmt.Errorf("read comments: %w", err)
	}
	s := schemas{r, object{}}
	doc := object{
		"openapi": "3.1.0",
		"info": object{
			"title": "SRR", "version": api.Version, "license": object{"name": "Apache License 2.0", "identifier": "Apache-2.0"},
			"description": "The API that srrd serves on its control socket and, over TLS with a client certificate, on its web console. " +
				"Clients must ignore unknown fields. Times are in RFC 3339 format, durations in seconds. On the console, " +
				"requests that change something require the header Srr-Request, and /v1/on/NODE/… forwards a request to another node on your behalf.",
		},
		"paths": s.paths(),
	}
	doc["components"] = object{"schemas": s.all}
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	e.SetIndent("", "  ")
	if err := e.Encode(doc); err != nil {
		return nil, err
	}
	return bytes.ReplaceAll(b.Bytes(), []byte("#/$defs/"), []byte("#/components/schemas/")), nil
}

// leaf returns the schema of a type that is marshaled as text, or nil.
func leaf(t reflect.Type) *jsonschema.Schema {
	if t == reflect.TypeFor[routerid.ID]() {
		return &jsonschema.Schema{Type: "string", Format: "ipv4"}
	}
	return nil
}

// schemas collects the types that are referred to.
type schemas struct {
	r   *jsonschema.Reflector
	all object
}

// of returns a reference to the schema of v's type.
func (s *schemas) of(v any) any {
	if t := reflect.TypeOf(v); t.Kind() == reflect.Slice {
		return object{"type": "array", "items": s.of(reflect.Zero(t.Elem()).Interface())}
	}
	schema := s.r.Reflect(v)
	for name, def := range schema.Definitions {
		s.all[name] = def
	}
	return object{"$ref": schema.Ref}
}

func (s *schemas) paths() object {
	out := object{}
	for pattern, p := range apiserver.Described() {
		method, route, _ := strings.Cut(pattern, " ")
		op := object{"summary": p.Summary, "operationId": operation(method, route), "responses": s.responses(&p)}
		if len(p.Query) > 0 {
			op["parameters"] = parameters(p.Query)
		}
		if p.Body != nil {
			op["requestBody"] = object{"required": true, "content": object{"application/json": object{"schema": s.of(p.Body)}}}
		}
		if out[route] == nil {
			out[route] = object{}
		}
		out[route].(object)[strings.ToLower(method)] = op
	}
	return out
}

// operation names an operation: GET /v1/lsdb is get-lsdb.
func operation(method, route string) string {
	return strings.ToLower(method) + "-" + strings.ReplaceAll(strings.TrimPrefix(route, "/v1/"), "/", "-")
}

func parameters(query []apiserver.Parameter) []object {
	var out []object
	for _, q := range query {
		out = append(out, object{"name": q.Name, "in": "query", "description": q.Description, "required": q.Required, "schema": object{"type": "string"}})
	}
	return out
}

func (s *schemas) responses(p *apiserver.Route) object {
	ok := object{"description": "The answer", "content": object{}}
	if p.Response != nil {
		ok["content"] = object{"application/json": object{"schema": s.of(p.Response)}}
	}
	if p.Stream != nil {
		ok["content"] = object{"application/x-ndjson": object{"schema": s.of(p.Stream)}, "text/event-stream": object{"schema": s.of(p.Stream)}}
		ok["description"] = "Messages, one per line; as server-sent events if the client accepts them"
	}
	failed := object{"description": "It failed", "content": object{"application/json": object{"schema": s.of(api.ErrorBody{})}}}
	return object{"200": ok, "default": failed}
}
