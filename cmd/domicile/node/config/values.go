package config

import (
	"fmt"
	"reflect"
	"strings"
)

// Values returns each setting's value as a string. The map keys are paths in the file, such as "peer.listen". Values is
// used to compare two configurations.
func (c Config) Values() map[string]string {
	values := make(map[string]string)
	collectValues(values, "", reflect.ValueOf(c))
	return values
}

func collectValues(values map[string]string, prefix string, section reflect.Value) {
	for i := range section.NumField() {
		name, _, _ := strings.Cut(section.Type().Field(i).Tag.Get("yaml"), ",")
		field := section.Field(i)
		if field.Kind() == reflect.Struct {
			collectValues(values, prefix+name+".", field)
			continue
		}
		values[prefix+name] = fmt.Sprint(reflect.Indirect(field))
	}
}
