package guarantees

import (
	"bytes"
	"encoding/json"
	"time"
)

// object is a JSON object. The test uses it instead of the product's types so that it also sees fields that are added
// later.
type object map[string]any

func (o object) getString(name string) string {
	text, _ := o[name].(string)
	return text
}

func (o object) id() string { return o.getString("id") }

func (o object) getBool(name string) bool { return o[name] == true }

func (o object) getInt(name string) int {
	number, _ := o[name].(float64)
	return int(number)
}

func (o object) getTime(name string) time.Time {
	return must(time.Parse(time.RFC3339, o.getString(name)))
}

func (o object) getObject(name string) object {
	inner, _ := o[name].(map[string]any)
	return inner
}

func (o object) getObjects(name string) (all []object) {
	list, _ := o[name].([]any)
	for _, element := range list {
		all = append(all, element.(map[string]any))
	}
	return all
}

func (o object) getStrings(name string) (all []string) {
	list, _ := o[name].([]any)
	for _, element := range list {
		all = append(all, element.(string))
	}
	return all
}

func mustEncodeJSON(value any) string { return string(must(json.Marshal(value))) }

// response is a complete HTTP response.
type response struct {
	status int
	body   []byte
}

func (r response) isSuccess() bool { return r.status/100 == 2 }

// decodeJSON decodes the body. It returns nil if the body is not a JSON object.
func (r response) decodeJSON() object {
	var value any // Decoding into an interface needs no reflection.
	_ = json.Unmarshal(r.body, &value)
	o, _ := value.(map[string]any)
	return o
}

// decodeJSONLines decodes a body with one JSON object on each line.
func (r response) decodeJSONLines() (all []object) {
	for line := range bytes.Lines(r.body) {
		all = append(all, response{body: line}.decodeJSON())
	}
	return all
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
