package patch

import (
	"slices"

	"domicile/scim/filter"
	"domicile/scim/schema"
)

// findMatches returns the indexes of the elements that match a filter. Without a filter, all elements match.
func (e *resourceEditor) findMatches(v *valueList, n filter.Node) ([]int, error) {
	if n == nil {
		n = filter.And{}
	}
	split := filter.SplitByValue(n)
	isNamed := make(map[string]bool, len(split.Named))
	for _, value := range split.Named {
		isNamed[schema.Fold(value)] = true
	}
	candidates := v.indexesWhere(func(i int) bool { return split.Others != nil || isNamed[v.keys[i].folded] })
	if err := e.budget.spendOnElements(len(candidates), split.Cost()); err != nil {
		return nil, err
	}
	return slices.DeleteFunc(candidates, func(i int) bool { return !split.Matches(v.list[i], isNamed[v.keys[i].folded]) }), nil
}

// findListed returns the indexes of the elements that appear in the value of a remove operation.
func (e *resourceEditor) findListed(v *valueList, value any) ([]int, error) {
	given, _ := value.([]any)
	isNamed := make(map[string]bool, len(given))
	withoutValue := 0
	for _, element := range given {
		key := v.keysOf(element).exact
		if isNamed[key] = true; key == "" {
			withoutValue++
		}
	}
	if err := e.budget.spendOnElements(len(v.list), withoutValue); err != nil {
		return nil, err
	}
	isListed := newElementMatcher(v.attr, value)
	return v.indexesWhere(func(i int) bool { return (withoutValue > 0 || isNamed[v.keys[i].exact]) && isListed(v.list[i]) }), nil
}
