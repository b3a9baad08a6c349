package guarantees

import (
	"bytes"
	"encoding/json"
)

// object is a JSON object. The test does not decode responses into the product's types, so that it also sees any fields
// that are added later.
type object map[string]any

func (o object) str(name string) string {
	text, _ := o[name].(string)
	return text
}

func (o object) id() string { return o.str("id") }

func (o object) getBool(name string) bool { return o[name] == true }

func (o object) number(name string) int {
	number, _ := o[name].(float64)
	return int(number)
}

func (o object) object(name string) object {
	inner, _ := o[name].(map[string]any)
	return inner
}

func (o object) objects(name string) (all []object) {
	list, _ := o[name].([]any)
	for _, element := range list {
		all = append(all, element.(map[string]any))
	}
	return all
}

func (o object) strs(name string) (all []string) {
	list, _ := o[name].([]any)
	for _, element := range list {
		all = append(all, element.(string))
	}
	return all
}

func encode(value any) string { return string(must(json.Marshal(value))) }

// response is a complete HTTP response.
type response struct {
	status int
	body   []byte
}

func (r response) ok() bool { return r.status/100 == 2 }

// json decodes the body. It returns nil if the body is not a JSON object.
func (r response) json() (o object) {
	_ = json.Unmarshal(r.body, &o)
	return o
}

// lines decodes a body with one JSON object on each line.
func (r response) lines() (all []object) {
	for line := range bytes.Lines(r.body) {
		all = append(all, response{body: line}.json())
	}
	return all
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
