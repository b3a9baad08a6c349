package scimtest

import (
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"
)

// operators returns the assertion operators defined in FORMAT.md, keyed by name. Each operator reports whether its
// assertion holds for the selected nodes.
func operators() map[string]func(list []any, want any) (bool, error) {
	some := func(test func(node, want any) bool) func([]any, any) (bool, error) {
		return func(list []any, want any) (bool, error) {
			return slices.ContainsFunc(list, func(node any) bool { return test(node, want) }), nil
		}
	}
	none := func(test func(node, want any) bool) func([]any, any) (bool, error) {
		return func(list []any, want any) (bool, error) {
			return len(list) > 0 && !slices.ContainsFunc(list, func(node any) bool { return test(node, want) }), nil
		}
	}
	return map[string]func([]any, any) (bool, error){
		"eq":          some(reflect.DeepEqual),
		"ne":          none(reflect.DeepEqual),
		"ieq":         some(equalFold),
		"contains":    some(contains),
		"notContains": none(contains),
		"startsWith":  some(startsWith),
		"type":        some(hasType),
		"gte": some(func(node, want any) bool {
			return compareNumbers(node, want, func(a, b float64) bool { return a >= b })
		}),
		"lte": some(func(node, want any) bool {
			return compareNumbers(node, want, func(a, b float64) bool { return a <= b })
		}),
		"in":      some(func(node, want any) bool { return contains(want, node) }),
		"matches": anyMatchesPattern,
		"exists":  func(list []any, want any) (bool, error) { return (len(list) > 0) == (want == true), nil },
		"absent":  func(list []any, _ any) (bool, error) { return !slices.ContainsFunc(list, hasValue), nil },
		"len": func(list []any, want any) (bool, error) {
			return len(list) == 1 && nodeLength(list[0]) == want, nil
		},
		"count": func(list []any, want any) (bool, error) { return float64(len(list)) == want, nil },
	}
}

// checkAssertion applies an operator to the nodes selected by a path. It returns a failure message, or "" if the
// assertion holds.
func checkAssertion(path string, list []any, operator string, want any) string {
	test, ok := operators()[operator]
	if !ok {
		return fmt.Sprintf("%s: unknown operator %q", path, operator)
	}
	passed, err := test(list, want)
	switch {
	case err != nil:
		return fmt.Sprintf("%s: %v", path, err)
	case passed:
		return ""
	case operator == "absent":
		return fmt.Sprintf("%s is %s, want it absent", path, formatNodes(list))
	}
	return fmt.Sprintf("%s is %s, want %s %s", path, formatNodes(list), operator, truncateForMessage(fmt.Sprintf("%#v", want)))
}

func formatNodes(list []any) string {
	if len(list) == 0 {
		return "absent"
	}
	return truncateForMessage(fmt.Sprintf("%#v", list))
}

func equalFold(node, want any) bool {
	a, ok1 := node.(string)
	b, ok2 := want.(string)
	return ok1 && ok2 && strings.EqualFold(a, b)
}

func contains(node, want any) bool {
	switch node := node.(type) {
	case []any:
		return slices.ContainsFunc(node, func(element any) bool { return reflect.DeepEqual(element, want) })
	case string:
		part, ok := want.(string)
		return ok && strings.Contains(node, part)
	}
	return false
}

func startsWith(node, want any) bool {
	text, ok1 := node.(string)
	prefix, ok2 := want.(string)
	return ok1 && ok2 && strings.HasPrefix(text, prefix)
}

func hasType(node, want any) bool {
	switch node.(type) {
	case string:
		return want == "string"
	case float64:
		return want == "number"
	case bool:
		return want == "boolean"
	case []any:
		return want == "array"
	case map[string]any:
		return want == "object"
	}
	return false
}

func compareNumbers(node, want any, test func(a, b float64) bool) bool {
	a, ok1 := node.(float64)
	b, ok2 := want.(float64)
	return ok1 && ok2 && test(a, b)
}

// hasValue reports whether a node has a value. Both null and [] are equivalent to a missing attribute (RFC 7643 §2.5).
func hasValue(node any) bool {
	list, isList := node.([]any)
	return node != nil && (!isList || len(list) > 0)
}

func nodeLength(node any) any {
	switch node := node.(type) {
	case []any:
		return float64(len(node))
	case string:
		return float64(utf8.RuneCountInString(node))
	}
	return nil
}

// anyMatchesPattern reports whether any node matches the expected regular expression. The scripts use one lookahead pattern,
// ^((?!word).)+$, which means "does not contain word". That pattern is handled as a special case, because Go's regexp
// package does not support lookahead.
func anyMatchesPattern(list []any, want any) (bool, error) {
	pattern, _ := want.(string)
	if word, ok := strings.CutPrefix(pattern, "^((?!"); ok {
		if word, ok = strings.CutSuffix(word, ").)+$"); ok && regexp.QuoteMeta(word) == word {
			return slices.ContainsFunc(list, func(node any) bool {
				text, _ := node.(string)
				return text != "" && !strings.Contains(text, word)
			}), nil
		}
	}
	expression, err := regexp.Compile(pattern)
	if err != nil {
		return false, err
	}
	return slices.ContainsFunc(list, func(node any) bool {
		text, ok := node.(string)
		return ok && expression.MatchString(text)
	}), nil
}
