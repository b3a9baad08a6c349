package api

import (
	"reflect"
	"strings"
	"time"
)

// Field is a field of a type of this package, as its tags describe it.
type Field struct {
	reflect.StructField                   // its Index begins at the struct whose fields were asked for
	Path                string            // its name in JSON, after those of the objects around it: "sign_in.session_idle"
	Optional            bool              // an answer may lack it
	Rules               map[string]string // the words of its tag "is", and what follows their "="
}

// HasRule reports whether its tag "is" has a word.
func (f *Field) HasRule(name string) bool {
	_, ok := f.Rules[name]
	return ok
}

// FieldsOf lists the fields of a struct that JSON has, those of embedded structs in their place. An object within it is one field, unless
// open is given and says that its own fields are listed instead.
func FieldsOf(t reflect.Type, expand func(reflect.StructField) bool) []Field {
	var all []Field
	for i := range t.NumField() {
		f := Field{StructField: t.Field(i), Rules: make(map[string]string)}
		name, options, _ := strings.Cut(f.Tag.Get("json"), ",")
		if name == "-" || name == "" && !f.Anonymous {
			continue
		}
		inner := f.Type
		if inner.Kind() == reflect.Pointer {
			inner = inner.Elem()
		}
		isObject := inner.Kind() == reflect.Struct && inner != reflect.TypeFor[time.Time]()
		if name == "" || isObject && expand != nil && expand(f.StructField) {
			for _, nested := range FieldsOf(inner, expand) {
				nested.Path = strings.TrimPrefix(name+"."+nested.Path, ".")
				nested.Index = append([]int{i}, nested.Index...)
				all = append(all, nested)
			}
			continue
		}
		f.Path, f.Optional = name, options == "omitempty" || options == "omitzero"
		for rule := range strings.FieldsSeq(f.Tag.Get("is")) {
			word, value, _ := strings.Cut(rule, "=")
			f.Rules[word] = value
		}
		all = append(all, f)
	}
	return all
}
