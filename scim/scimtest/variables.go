package scimtest

import (
	"fmt"
	"regexp"
	"strconv"
	"sync"
)

var variablePattern = regexp.MustCompile(`\$\{([^}]*)\}`)

// variables holds the values of the ${name} references in a script. It is safe for concurrent use by parallel steps.
type variables struct {
	mu     sync.Mutex
	values map[string]any
}

func (v *variables) set(name string, value any) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.values[name] = value
}

func (v *variables) get(name string) (any, error) {
	v.mu.Lock()
	defer v.mu.Unlock()
	value, ok := v.values[name]
	if !ok {
		return nil, fmt.Errorf("the variable ${%s} is not defined", name)
	}
	return value, nil
}

// expandString replaces the variable references in s and returns the result as a string.
func (v *variables) expandString(s string) (string, error) {
	value, err := v.expand(s)
	if err != nil {
		return "", err
	}
	return formatValue(value), nil
}

// formatValue formats a JSON value as a string. Numbers are written without an exponent.
func formatValue(value any) string {
	if number, ok := value.(float64); ok {
		return strconv.FormatFloat(number, 'f', -1, 64)
	}
	return fmt.Sprint(value)
}

// expand replaces the variable references in s. If s consists of a single reference, the result has the type of that
// variable.
func (v *variables) expand(s string) (any, error) {
	if match := variablePattern.FindStringSubmatchIndex(s); match != nil && match[0] == 0 && match[1] == len(s) {
		return v.get(s[match[2]:match[3]])
	}
	var firstErr error
	out := variablePattern.ReplaceAllStringFunc(s, func(found string) string {
		value, err := v.get(found[2 : len(found)-1])
		if err != nil && firstErr == nil {
			firstErr = err
		}
		return formatValue(value)
	})
	return out, firstErr
}

// expandJSON replaces the variable references in all strings of a JSON value, including object keys.
func (v *variables) expandJSON(value any) (any, error) {
	switch value := value.(type) {
	case string:
		return v.expand(value)
	case []any:
		out := make([]any, len(value))
		for i := range value {
			var err error
			if out[i], err = v.expandJSON(value[i]); err != nil {
				return nil, err
			}
		}
		return out, nil
	case map[string]any:
		out := make(map[string]any, len(value))
		for key, inner := range value {
			name, err := v.expandString(key)
			if err != nil {
				return nil, err
			}
			if out[name], err = v.expandJSON(inner); err != nil {
				return nil, err
			}
		}
		return out, nil
	}
	return value, nil
}
