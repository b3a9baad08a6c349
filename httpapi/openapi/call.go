package openapi

import (
	"context"
	"encoding/json"
	"maps"
	"net/url"
	"reflect"
	"slices"
	"strings"

	"github.com/gin-gonic/gin"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/telemetry"
	"domicile/text"
)

// Ask reads what a request sends and has it done.
func (r *Route) Ask(c *gin.Context, run func(ctx context.Context, at api.At, read func(in any) error) (out any, err error)) (any, error) {
	at, err := At(c)
	if err != nil {
		return nil, err
	}
	out, err := run(c.Request.Context(), at, func(in any) error { return r.Read(c, in) })
	if r.Waits && err == nil {
		err = JudgeAgain(c)
	}
	return out, err
}

// Read reads what a request sends.
func (r *Route) Read(c *gin.Context, in any) error {
	switch {
	case r.Request != nil:
		return ReadBody(c, r.Request, in)
	case r.sent != nil:
		return r.sent.readQuery(c, in)
	}
	return nil
}

// Answer tells what came of a request; out points to it.
func (r *Route) Answer(c *gin.Context, out any) error {
	if r.Response == nil {
		return NoContent(c)
	}
	answer := reflect.ValueOf(out).Elem()
	fillLists(answer)
	if r.Made {
		return Created(c, c.Request.URL.Path+"/"+nameOf(answer), out)
	}
	if put, ok := out.(interface{ IsNew() bool }); ok && put.IsNew() {
		return Created(c, (&url.URL{Path: c.Request.URL.Path}).EscapedPath(), out)
	}
	if r.Once {
		return AnswerOnce(c, out)
	}
	return Answer(c, r.Status, out)
}

// nameOf returns by what an address names something: its id, or its name where it has none.
func nameOf(answer reflect.Value) string {
	id := answer.FieldByName("ID")
	if !id.IsValid() {
		id = answer.FieldByName("Name")
	}
	return url.PathEscape(id.String())
}

// queryOf returns the query parameters that are read into a type, in its order.
func queryOf(t reflect.Type) []Parameter {
	var all []Parameter
	for _, field := range api.FieldsOf(t, nil) {
		s := propertyOf(&field, false)
		p := Parameter{Name: field.Path, Description: s.Description, Schema: s}
		s.Description = ""
		if s.Type[0] == "boolean" {
			p.Schema = schemaTruth
		}
		all = append(all, p)
	}
	return all
}

// readQuery reads the parameters of a query that are given.
func (s *Schema) readQuery(c *gin.Context, in any) error {
	given, faults := s.given(c)
	text, err := json.Marshal(given)
	if err != nil {
		return err
	}
	return directory.Together(append(faults, s.Decode(text, in))...)
}

// given returns the properties that the query of a request has, as JSON, and what is wrong with others.
func (s *Schema) given(c *gin.Context) (given map[string]any, faults []error) {
	given = make(map[string]any)
	for _, name := range slices.Sorted(maps.Keys(s.Properties)) {
		property := s.Properties[name]
		text, present := c.GetQuery(name)
		switch {
		case !present, text == "" && !property.nullable:
			continue
		case property.Type[0] == "string":
			given[name] = text
		case property.Type[0] == "boolean" && !slices.Contains(schemaTruth.Enum, text):
			faults = append(faults, directory.Errorf(directory.KindInvalid, name, "%s must be one of %s", name, strings.Join(schemaTruth.Enum, ", ")))
		case !json.Valid([]byte(text)):
			faults = append(faults, directory.Errorf(directory.KindInvalid, name, "%s must be an %s", name, property.Type[0]))
		default:
			given[name] = json.RawMessage(text)
		}
	}
	return given, faults
}

// At returns what a request is about, by its path, and in whose name.
func At(c *gin.Context) (api.At, error) {
	at := api.At{Caller: CallerOf(c)}
	places := []*string{&at.ID, &at.Below}
	if strings.HasPrefix(c.FullPath(), api.OrganizationsPath+"/") {
		places = append([]*string{&at.Organization}, places...)
	}
	for i, parameter := range c.Params {
		var err error
		switch parameter.Key {
		case "urn":
			*places[i], err = pathName(parameter.Value, directory.IsURN(parameter.Value))
		case "name":
			name, wrong := text.Domain(parameter.Value)
			*places[i], err = pathName(name, wrong == nil && name != "")
		default:
			*places[i], err = PathID(c, parameter.Key)
		}
		if err != nil {
			return at, err
		}
	}
	if at.Organization != "" {
		telemetry.EventFrom(c.Request.Context()).SetOrganization(at.Organization)
	}
	return at, nil
}

// fillLists makes each list of an answer that is nil an empty one: [] in JSON, never null.
func fillLists(v reflect.Value) {
	switch v.Kind() {
	case reflect.Struct:
		if v.Type() == timeType {
			return
		}
		for i := range v.NumField() {
			if field := v.Field(i); field.CanSet() {
				fillLists(field)
			}
		}
	case reflect.Pointer:
		if !v.IsNil() {
			fillLists(v.Elem())
		}
	case reflect.Slice:
		if v.IsNil() {
			v.Set(reflect.MakeSlice(v.Type(), 0, 0))
		}
		if kind := v.Type().Elem().Kind(); kind == reflect.Struct || kind == reflect.Pointer {
			for i := range v.Len() {
				fillLists(v.Index(i))
			}
		}
	}
}
