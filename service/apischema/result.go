package apischema

import "reflect"

// CompleteResult makes an operation's result fit its schema, in which a list is never null. The result must be passed as a pointer.
func CompleteResult(out any) { fillNilSlices(reflect.ValueOf(out)) }

// fillNilSlices recursively replaces the nil slices in v with empty ones, so that they are encoded as [] instead of
// null.
func fillNilSlices(v reflect.Value) {
	switch v.Kind() {
	case reflect.Struct:
		if v.Type() == timeType {
			return
		}
		for i := range v.NumField() {
			if field := v.Field(i); field.CanSet() {
				fillNilSlices(field)
			}
		}
	case reflect.Pointer:
		if !v.IsNil() {
			fillNilSlices(v.Elem())
		}
	case reflect.Slice:
		if v.IsNil() {
			v.Set(reflect.MakeSlice(v.Type(), 0, 0))
		}
		if kind := v.Type().Elem().Kind(); kind == reflect.Struct || kind == reflect.Pointer {
			for i := range v.Len() {
				fillNilSlices(v.Index(i))
			}
		}
	}
}
