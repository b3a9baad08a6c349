package patch

import "domicile/scim/schema"

// PatchDeactivates reports whether the body of a PATCH would leave a user inactive if its invalid
// parts were skipped.
func PatchDeactivates(rt *schema.ResourceType, body any, d schema.Dialect) bool {
	c := newSkippingCompiler(rt, d)
	envelope, _ := body.(schema.Object)
	known, _, _ := c.splitFields(envelope, "Operations")
	operations, isList := known["Operations"].([]any)
	if !isList && c.tolerate(schema.SingleForList, "Operations") {
		operations = []any{known["Operations"]}
	}
	for _, operation := range operations {
		_ = c.compileOperation(operation) // An invalid operation adds no step.
	}
	return c.deactivates()
}

// ResourceDeactivates is like PatchDeactivates for the body of a POST or PUT.
func ResourceDeactivates(rt *schema.ResourceType, body any, d schema.Dialect) bool {
	c := newSkippingCompiler(rt, d)
	attributes, _ := body.(schema.Object)
	_ = c.compileWithoutPath(replace, nil, attributes) // It skips each invalid attribute.
	return c.deactivates()
}

func newSkippingCompiler(rt *schema.ResourceType, d schema.Dialect) *compiler {
	c := newCompiler(rt, d)
	c.skipsInvalid = true
	return c
}

// deactivates reports whether the last step that sets the status sets it to false.
func (c *compiler) deactivates() (isInactive bool) {
	for _, s := range c.steps {
		if s.path.URN == "" && s.path.Attr != nil && s.path.Attr.Name == "active" {
			isInactive = s.value == false
		}
	}
	return isInactive
}
