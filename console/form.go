package console

import (
	"encoding/json"
	"fmt"
	"net/url"
	"strings"
)

// UploadPrefix starts the value of a file field in Request.Form. The file's content follows in base64.
const UploadPrefix = "data:;base64,"

// encodeForm converts an API value to form fields that runOpWithForm can read. A list of strings becomes a single field with
// one line for each item.
func encodeForm(value any) url.Values {
	data, err := json.Marshal(value)
	if err != nil {
		return nil
	}
	var fields map[string]any
	decoder := json.NewDecoder(strings.NewReader(string(data)))
	decoder.UseNumber()
	if decoder.Decode(&fields) != nil {
		return nil
	}
	form := url.Values{}
	flattenIntoForm(form, "", fields)
	return form
}

func flattenIntoForm(form url.Values, prefix string, fields map[string]any) {
	for name, value := range fields {
		switch value := value.(type) {
		case nil:
		case map[string]any:
			flattenIntoForm(form, prefix+name+".", value)
		case []any:
			var lines []string
			for _, line := range value {
				if text, ok := line.(string); ok {
					lines = append(lines, text)
				}
			}
			form.Set(prefix+name, strings.Join(lines, "\n"))
		default:
			form.Set(prefix+name, fmt.Sprint(value))
		}
	}
}
