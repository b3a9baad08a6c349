package api

import (
	"reflect"
	"strings"
	"testing"
	"time"
)

func TestFieldsOf(t *testing.T) {
	type Inner struct {
		Size int `json:"size" is:"required max=9"`
	}
	type outer struct {
		Hidden string `json:"-"`
		Inner
		Box *Inner    `json:"box,omitempty"`
		At  time.Time `json:"at"`
	}
	typ := reflect.TypeFor[outer]()
	expanded := FieldsOf(typ, func(reflect.StructField) bool { return true })
	for want, fields := range map[string][]Field{"size box at": FieldsOf(typ, nil), "size box.size at": expanded} {
		var paths []string
		for _, f := range fields {
			paths = append(paths, f.Path)
			if f.Optional != (f.Path == "box") || f.HasRule("required") != strings.HasSuffix(f.Path, "size") {
				t.Errorf("%s: %+v", want, f)
			}
		}
		if got := strings.Join(paths, " "); got != want {
			t.Errorf("paths = %s, want %s", got, want)
		}
	}
	box := reflect.ValueOf(outer{Inner: Inner{1}, Box: &Inner{2}}).FieldByIndex(expanded[1].Index)
	if box.Int() != 2 || expanded[1].Rules["max"] != "9" {
		t.Errorf("box.size = %v, with rules %v", box, expanded[1].Rules)
	}
}
