package schema

import "strings"

// Quirk identifies a deviation from the RFCs that a client may be allowed to use. Each quirk is described in
// quirkTable, and each use is recorded as a QuirkUse.
type Quirk uint8

// The known quirks. See quirkTable for their descriptions.
const (
	MissingSchemas Quirk = iota
	ForeignSchemas
	TextForBoolean
	NumberForText
	SingleForList
	ListForSingle
	ObjectForText
	TextForObject
	JSONText
	RootExtensionName
	UnquotedLiteral
	SubAttributeAfterFilter
	OperationCase
	ExtraMember
	QualifiedKey
	UpsertOnAdd
	UpsertOnReplace
	RemoveByValue
	RestoreInactive
	KeepExternalID
	UnknownAttribute
	DuplicateValue
	LooseURN
	TypographicQuotes
	UnknownMember
	LabelsOnly
	LooseTime

	quirkCount // number of quirks
)

// QuirkInfo describes a Quirk.
type QuirkInfo struct {
	Name        string   // as shown in metrics, the sync log and the documentation
	Description string   // what the client sends, and how it is handled
	NeededBy    string   // identity providers that need the quirk
	Source      string   // where the behavior is documented
	Fixtures    []string // IDs of the scimtest conversations that test the quirk
	Strict      bool     // also allowed in the strict profile, because the RFCs do not forbid it
}

// quirkTable describes every way in which dialects can differ. Code that tolerates a quirk must call Lenience.Tolerate.
// No other code may depend on which identity provider sent a request.
var quirkTable = [quirkCount]QuirkInfo{
	MissingSchemas: {
		Name:        "missingSchemas",
		Description: "`schemas` is missing, or a message such as a PATCH does not contain its own: taken from the endpoint",
		NeededBy:    "scripts, small clients",
		Source:      "RFC 7644 §3.1, which requires schemas in every body",
		Fixtures:    []string{"interop-03-missing-schemas"},
	},
	ForeignSchemas: {
		Name:        "foreignSchemas",
		Description: "`schemas` contains unknown URNs: ignored",
		NeededBy:    "OneLogin, Entra ID",
		Source:      "OneLogin's SCIM templates (urn:scim:schemas:core:2.0); Microsoft's SCIM tutorial (a mistyped enterprise URN)",
		Fixtures:    []string{"onelogin-01-connect-and-create", "entra-02-create-default-mapping"},
		Strict:      true,
	},
	TextForBoolean: {
		Name: "textForBoolean", Description: "text such as \"True\" instead of a boolean: converted",
		NeededBy: "Entra ID without `aadOptscim062020`, Keycloak's extension, OneLogin templates",
		Source:   "Microsoft's page on known issues of SCIM 2.0 compliance; the source of Keycloak's SCIM extension",
		Fixtures: []string{"entra-03-patch-default-behaviour", "entra-10-scim-validator"}, Strict: true,
	},
	NumberForText: {
		Name: "numberForText", Description: "a number instead of text, or text instead of a number: converted",
		NeededBy: "OneLogin templates", Source: "OneLogin's SCIM templates, where administrators decide about quotes",
		Fixtures: []string{"interop-06-loose-values"}, Strict: true,
	},
	SingleForList: {
		Name:        "singleForList",
		Description: "one value instead of a list: read as a list with one element",
		NeededBy:    "Microsoft's Postman collection",
		Source:      "the Postman collection of Microsoft's SCIM reference code (a member as an object)",
		Fixtures:    []string{"interop-06-loose-values"},
		Strict:      true,
	},
	ListForSingle: {
		Name:        "listForSingle",
		Description: "a list with one element instead of a value: read as that element",
		NeededBy:    "Entra ID (`manager`)",
		Source:      "Microsoft's page on known issues of SCIM 2.0 compliance (manager before aadOptscim062020)",
		Fixtures:    []string{"interop-06-loose-values"},
	},
	ObjectForText: {
		Name:        "objectForText",
		Description: "an object instead of a simple value: read as its `value`",
		NeededBy:    "OneLogin templates, Entra ID",
		Source:      "Microsoft's SCIM tutorial (adds of simple attributes as {\"value\": …})",
		Fixtures:    []string{"interop-06-loose-values"},
	},
	TextForObject: {
		Name: "textForObject", Description: "a simple value instead of an object: read as its `value`",
		NeededBy: "Entra ID (`manager`, `members`)", Source: "Microsoft's SCIM tutorial (manager as text)",
		Fixtures: []string{"interop-06-loose-values"},
	},
	JSONText: {
		Name: "jsonText", Description: "JSON inside a string: parsed",
		NeededBy: "Entra ID (app roles)", Source: "Microsoft's page on attribute mappings (AppRoleAssignmentsComplex)",
		Fixtures: []string{"interop-06-loose-values"},
	},
	RootExtensionName: {
		Name: "rootExtensionName", Description: "an extension's attribute without its URN: assigned to the extension",
		NeededBy: "Entra ID, scripts", Source: "Microsoft's SCIM tutorial (department and manager next to userName)",
		Fixtures: []string{"entra-02-create-default-mapping", "interop-07-names"}, Strict: true,
	},
	UnquotedLiteral: {
		Name: "unquotedLiteral", Description: "a filter without quotes around a value: read as text",
		NeededBy: "Entra ID, small clients", Source: "Microsoft's SCIM tutorial and examples of RFC 9865 (userName eq J)",
		Fixtures: []string{"entra-02-create-default-mapping"},
	},
	SubAttributeAfterFilter: {
		Name:        "subAttributeAfterFilter",
		Description: "a comparison after the brackets of a filter: read as a condition inside them",
		NeededBy:    "Entra ID (matching by email)",
		Source:      "Microsoft's SCIM tutorial (emails[type eq \"work\"].value eq \"x\") and its requirements for SCIM servers (without .value)",
		Fixtures:    []string{"entra-01-test-connection"},
		Strict:      true,
	},
	OperationCase: {
		Name: "operationCase", Description: "PATCH keywords with different capitalization, such as Add: accepted",
		NeededBy: "Entra ID without `aadOptscim062020`", Source: "Microsoft's page on known issues of SCIM 2.0 compliance",
		Fixtures: []string{"entra-03-patch-default-behaviour", "entra-06-group-lifecycle"}, Strict: true,
	},
	ExtraMember: {
		Name:        "extraMember",
		Description: "fields other than schemas and Operations in a PATCH: ignored",
		NeededBy:    "Microsoft's Postman collection",
		Source:      "the Postman collection of Microsoft's SCIM reference code (id and name)",
		Fixtures:    []string{"interop-04-extra-members"},
	},
	QualifiedKey: {
		Name:        "qualifiedKey",
		Description: "a path, a qualified name, or the URN of the core schema as the key of an object: read as a path",
		NeededBy:    "Entra ID with `aadOptscim062020`",
		Source:      "Microsoft's page on known issues of SCIM 2.0 compliance (with the flag)",
		Fixtures:    []string{"entra-04-patch-aadOptscim062020"},
		Strict:      true,
	},
	UpsertOnAdd: {
		Name: "upsertOnAdd", Description: "add to a filtered path that matches no value: the value is created",
		NeededBy: "Entra ID", Source: "RFC 7644 §3.5.2.1, which does not say what happens; Microsoft's SCIM Validator",
		Fixtures: []string{"entra-10-scim-validator", "interop-01-filtered-path-upsert"}, Strict: true,
	},
	UpsertOnReplace: {
		Name:        "upsertOnReplace",
		Description: "replace of a filtered path that matches no value: the value is created",
		NeededBy:    "Entra ID, which otherwise retries forever",
		Source:      "RFC 7644 §3.5.2.3, which requires noTarget; Microsoft's page on known issues of SCIM 2.0 compliance",
		Fixtures:    []string{"interop-01-filtered-path-upsert"},
	},
	RemoveByValue: {
		Name:        "removeByValue",
		Description: "remove with a value: only that value is removed",
		NeededBy:    "Entra ID, JumpCloud, authentik",
		Source:      "Microsoft's page on known issues of SCIM 2.0 compliance; the source of authentik's SCIM provider",
		Fixtures:    []string{"entra-06-group-lifecycle", "authentik-01-full-sync"},
		Strict:      true,
	},
	RestoreInactive: {
		Name:        "restoreInactive",
		Description: "POST of an inactive user with the same userName and externalId: the user is reactivated",
		NeededBy:    "Okta, after it lost its link to the user",
		Source:      "Okta's test plan for integrations",
		Fixtures:    []string{"interop-02-restore-inactive"},
	},
	KeepExternalID: {
		Name: "keepExternalID", Description: "PUT without externalId: the current value is kept",
		NeededBy: "OneLogin templates", Source: "OneLogin's SCIM templates, where it is optional",
		Fixtures: []string{"interop-05-put-keeps-external-id"},
	},
	UnknownAttribute: {
		Name: "unknownAttribute", Description: "an attribute that no schema defines: ignored",
		NeededBy: "most clients, occasionally", Source: "RFC 7644 §3.3, which lets servers ignore unknown attributes",
		Fixtures: []string{"rfc-40-unknown-attributes"}, Strict: true,
	},
	DuplicateValue: {
		Name: "duplicateValue", Description: "a value that the list already contains: stored once",
		NeededBy: "templates, merges", Source: "RFC 7643 §2.4, which forbids duplicate values",
		Fixtures: []string{"interop-06-loose-values"}, Strict: true,
	},
	LooseURN: {
		Name:        "looseURN",
		Description: "a dot instead of a colon, a colon instead of a dot, or a missing colon in an attribute's name: corrected",
		NeededBy:    "administrators who type names manually",
		Source:      "attribute mappings in vendors' manuals (…:2.0:User.department); Microsoft's SCIM tutorial (…:2.0User)",
		Fixtures:    []string{"interop-07-names"},
		Strict:      true,
	},
	TypographicQuotes: {
		Name: "typographicQuotes", Description: "typographic quotation marks in a filter: read as plain quotes",
		NeededBy: "administrators who paste filters", Source: "RFC 8259 §7, which requires plain quotation marks",
		Fixtures: []string{"interop-10-filters"},
	},
	UnknownMember: {
		Name: "unknownMember", Description: "some of the members do not exist: skipped",
		NeededBy: "Okta, which does not retry", Source: "Okta's guide to Group Push: an error ends the push",
		Fixtures: []string{"interop-11-members"}, Strict: true,
	},
	LabelsOnly: {
		Name:        "labelsOnly",
		Description: "a list element that has only labels, such as type: read as no value",
		NeededBy:    "templates, for people without an address or number",
		Source:      "RFC 7643 §2.4: type, primary and display describe a value",
		Fixtures:    []string{"interop-08-no-value"},
		Strict:      true,
	},
	LooseTime: {
		Name:        "looseTime",
		Description: "a date without time, or another format than xsd:dateTime: converted; UTC if there is no zone",
		NeededBy:    "dates from HR systems, scripts",
		Source:      "RFC 7643 §2.3.5, which requires date and time",
		Fixtures:    []string{"interop-10-filters"},
	},
}

// QuirkTable returns a copy of the descriptions of all quirks, indexed by Quirk.
func QuirkTable() []QuirkInfo { return append([]QuirkInfo(nil), quirkTable[:]...) }

// ParseQuirk returns the quirk with the given name. ok is false if the name is unknown.
func ParseQuirk(name string) (quirk Quirk, ok bool) {
	for i := range quirkTable {
		if quirkTable[i].Name == name {
			return Quirk(i), true
		}
	}
	return 0, false
}

// Name returns the quirk's name, as shown in metrics, the sync log and the documentation.
func (quirk Quirk) Name() string { return quirkTable[quirk].Name }

// Dialect is the set of quirks that a client may use. The zero value allows no quirks. Use Interop or Strict to create
// a Dialect.
type Dialect struct{ allowed uint32 }

// Allows reports whether a quirk is part of the dialect.
func (d Dialect) Allows(quirk Quirk) bool { return d.allowed&(1<<quirk) != 0 }

// With returns a copy of the dialect that allows the given quirk.
func (d Dialect) With(quirk Quirk) Dialect { return Dialect{d.allowed | 1<<quirk} }

// Without returns a copy of the dialect that does not allow the given quirk.
func (d Dialect) Without(quirk Quirk) Dialect { return Dialect{d.allowed &^ (1 << quirk)} }

// String returns the names of the allowed quirks, separated by spaces.
func (d Dialect) String() string {
	var names []string
	for quirk := range quirkCount {
		if d.Allows(quirk) {
			names = append(names, quirk.Name())
		}
	}
	return strings.Join(names, " ")
}

// Interop returns the default dialect, which allows all known quirks.
func Interop() Dialect { return Dialect{1<<quirkCount - 1} }

// Strict returns a dialect that rejects RFC violations, such as sending an object instead of a string. It still allows
// unambiguous alternative spellings, such as "True" for a boolean.
func Strict() Dialect {
	d := Interop()
	for quirk := range quirkCount {
		if !quirkTable[quirk].Strict {
			d = d.Without(quirk)
		}
	}
	return d
}
