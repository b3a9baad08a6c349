package disclosure

import (
	"cmp"
	"testing"
)

func TestHideValues_namesTheAttributeButNotItsValue(t *testing.T) {
	for detail, want := range map[string]string{ // An empty value means that nothing changes.
		`active must be true or false, not "Surgeon"`:                                            `active must be true or false, not "…"`,
		`active must be true or false, not "a \"Surgeon\" \\"`:                                   `active must be true or false, not "…"`,
		`active must be true or false, not "attribute \"Surgeon\""`:                              `active must be true or false, not "…"`,
		`active must be true or false, not "Surg…`:                                               `active must be true or false, not "…"`,
		`name must be an object, not the number -1.5e3`:                                          `name must be an object, not the number …`,
		`title must be a string, not true`:                                                       `title must be a string, not …`,
		`userName "ann" is already taken by another User`:                                        `userName "…" is already taken by another User`,
		`no value matches emails[value eq "a]b" or level eq 7].type`:                             `no value matches emails[…].type`,
		`no value matches emails[value eq 'ann@acme…`:                                            `no value matches emails[…]`,
		`path "emails[value eq ann]", at character 17: the value "ann" must be in double quotes`: `path "emails…", at character 17: the value "…" must be in double quotes`,
		`the value "“ann”" must be enclosed in straight double quotes (") (and 2 more like it)`:  `the value "…" must be enclosed in straight double quotes (") (and 2 more like it)`,
		`op must be "add", "replace" or "remove", not "Surgeon"`:                                 `op must be "add", "replace" or "remove", not "…"`,

		`operation 1 of 2: path "titel", at character 1: User has no attribute "titel"`: "",
		`unknown attribute "name.nick"`:     "",
		`emails[0].value must be a list`:    "",
		`"level" could refer to a:b or c:b`: "",
		`the schemas attribute is required; for a User, set it to ["urn:ietf:params:scim:schemas:core:2.0:User"]`: "",
	} {
		if got := hideValues(detail); got != cmp.Or(want, detail) {
			t.Errorf("%s\nbecame %s", detail, got)
		}
	}
}
