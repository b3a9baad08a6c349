package scimtest

import (
	"fmt"
	"strconv"
	"strings"
)

// evalPath returns the nodes that a JSONPath expression selects in the document. It supports the subset described in
// FORMAT.md: $, .key, ['any key'], [n], [*] and [?key=value].
func evalPath(document any, path string) ([]any, error) {
	rest, ok := strings.CutPrefix(path, "$")
	if !ok {
		return nil, fmt.Errorf("the path %q does not start with $", path)
	}
	list := []any{document}
	for rest != "" {
		selector, after, err := parseNextSelector(rest)
		if err != nil {
			return nil, fmt.Errorf("invalid path %q: %w", path, err)
		}
		var next []any
		for _, node := range list {
			next = append(next, selector(node)...)
		}
		list, rest = next, after
	}
	return list, nil
}

// selector is a function that selects some of a node's children.
type selector func(node any) []any

func parseNextSelector(path string) (selector, string, error) {
	if name, ok := strings.CutPrefix(path, "."); ok {
		end := strings.IndexAny(name, ".[")
		if end < 0 {
			end = len(name)
		}
		return selectKey(name[:end]), name[end:], nil
	}
	if quoted, ok := strings.CutPrefix(path, "['"); ok {
		key, rest, closed := strings.Cut(quoted, "']")
		if !closed {
			return nil, "", fmt.Errorf("unterminated key in %q", path)
		}
		return selectKey(key), rest, nil
	}
	inner, ok := strings.CutPrefix(path, "[")
	inner, rest, closed := strings.Cut(inner, "]")
	if !ok || !closed {
		return nil, "", fmt.Errorf("invalid selector %q", path)
	}
	if inner == "*" {
		return selectElements, rest, nil
	}
	if condition, ok := strings.CutPrefix(inner, "?"); ok {
		key, value, _ := strings.Cut(condition, "=")
		return selectWhere(key, value), rest, nil
	}
	n, err := strconv.Atoi(inner)
	if err != nil {
		return nil, "", fmt.Errorf("invalid index [%s]", inner)
	}
	return func(node any) []any {
		if list := selectElements(node); n >= 0 && n < len(list) {
			return list[n : n+1]
		}
		return nil
	}, rest, nil
}

func selectKey(key string) selector {
	return func(node any) []any {
		object, _ := node.(map[string]any)
		if value, ok := object[key]; ok {
			return []any{value}
		}
		return nil
	}
}

func selectElements(node any) []any {
	list, _ := node.([]any)
	return list
}

func selectWhere(key, value string) selector {
	return func(node any) []any {
		var kept []any
		for _, element := range selectElements(node) {
			object, _ := element.(map[string]any)
			if found, ok := object[key]; ok && strings.EqualFold(formatValue(found), value) {
				kept = append(kept, element)
			}
		}
		return kept
	}
}
