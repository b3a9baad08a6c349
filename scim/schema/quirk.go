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
		Description: "If `schemas` is missing, or omits the URN of a message such as a PATCH request, the schema is inferred from the endpoint.",
		NeededBy:    "scripts, small clients",
		Source:      "RFC 7644 §3.1, which requires the schemas attribute in every request body",
		Fixtures:    []string{"interop-03-missing-schemas"},
	},
	ForeignSchemas: {
		Name:        "foreignSchemas",
		Description: "Unknown URNs in `schemas` are ignored.",
		NeededBy:    "OneLogin, Entra ID",
		Source:      "OneLogin's SCIM templates (urn:scim:schemas:core:2.0); Microsoft's SCIM tutorial (a mistyped enterprise URN)",
		Fixtures:    []string{"onelogin-01-connect-and-create", "entra-02-create-default-mapping"},
		Strict:      true,
	},
	TextForBoolean: {
		Name: "textForBoolean", Description: "Strings such as \"True\" are converted to booleans.",
		NeededBy: "Entra ID without `aadOptscim062020`, Keycloak's extension, OneLogin templates",
		Source:   "Microsoft's list of known SCIM 2.0 compliance issues; the source code of Keycloak's SCIM extension",
		Fixtures: []string{"entra-03-patch-default-behaviour", "entra-10-scim-validator"}, Strict: true,
	},
	NumberForText: {
		Name:        "numberForText",
		Description: "Numbers are converted to strings, and strings to numbers, to match the attribute's type.",
		NeededBy:    "OneLogin templates",
		Source:      "OneLogin's SCIM templates, in which administrators choose whether to quote each value",
		Fixtures:    []string{"interop-06-loose-values"},
		Strict:      true,
	},
	SingleForList: {
		Name:        "singleForList",
		Description: "A single value sent in place of a list is treated as a one-element list.",
		NeededBy:    "Microsoft's Postman collection",
		Source:      "the Postman collection in Microsoft's SCIM reference code, which sends a member as an object instead of a list",
		Fixtures:    []string{"interop-06-loose-values"},
		Strict:      true,
	},
	ListForSingle: {
		Name:        "listForSingle",
		Description: "A one-element list sent in place of a single value is replaced by its element.",
		NeededBy:    "Entra ID (`manager`)",
		Source:      "Microsoft's list of known SCIM 2.0 compliance issues (how manager is sent without the aadOptscim062020 flag)",
		Fixtures:    []string{"interop-06-loose-values"},
	},
	ObjectForText: {
		Name:        "objectForText",
		Description: "If an object is sent in place of a simple value, its `value` field is used.",
		NeededBy:    "OneLogin templates, Entra ID",
		Source:      "Microsoft's SCIM tutorial, which adds simple attributes in the form {\"value\": …}",
		Fixtures:    []string{"interop-06-loose-values"},
	},
	TextForObject: {
		Name: "textForObject", Description: "A simple value sent in place of an object is used as the object's `value` field.",
		NeededBy: "Entra ID (`manager`, `members`)", Source: "Microsoft's SCIM tutorial, which sends manager as text",
		Fixtures: []string{"interop-06-loose-values"},
	},
	JSONText: {
		Name: "jsonText", Description: "JSON that is embedded in a string is parsed.",
		NeededBy: "Entra ID (app roles)", Source: "Microsoft's page on attribute mappings (AppRoleAssignmentsComplex)",
		Fixtures: []string{"interop-06-loose-values"},
	},
	RootExtensionName: {
		Name:        "rootExtensionName",
		Description: "An extension attribute sent without a URN is assigned to the extension that defines it.",
		NeededBy:    "Entra ID, scripts",
		Source:      "Microsoft's SCIM tutorial, which puts department and manager at the top level",
		Fixtures:    []string{"entra-02-create-default-mapping", "interop-07-names"},
		Strict:      true,
	},
	UnquotedLiteral: {
		Name: "unquotedLiteral", Description: "An unquoted value in a filter is treated as a string.",
		NeededBy: "Entra ID, small clients", Source: "Microsoft's SCIM tutorial and the examples in RFC 9865 (userName eq J)",
		Fixtures: []string{"entra-02-create-default-mapping"},
	},
	SubAttributeAfterFilter: {
		Name:        "subAttributeAfterFilter",
		Description: "A comparison that follows a filter's closing bracket is treated as a condition inside the brackets.",
		NeededBy:    "Entra ID (matching by email)",
		Source:      "Microsoft's SCIM tutorial (emails[type eq \"work\"].value eq \"x\"); Microsoft's requirements for SCIM servers (the same filter without .value)",
		Fixtures:    []string{"entra-01-test-connection"},
		Strict:      true,
	},
	OperationCase: {
		Name: "operationCase", Description: "PATCH keywords are case-insensitive. For example, Add is the same as add.",
		NeededBy: "Entra ID without `aadOptscim062020`", Source: "Microsoft's list of known SCIM 2.0 compliance issues",
		Fixtures: []string{"entra-03-patch-default-behaviour", "entra-06-group-lifecycle"}, Strict: true,
	},
	ExtraMember: {
		Name:        "extraMember",
		Description: "In a PATCH request, fields other than `schemas` and `Operations` are ignored.",
		NeededBy:    "Microsoft's Postman collection",
		Source:      "the Postman collection in Microsoft's SCIM reference code, which also sends id and name",
		Fixtures:    []string{"interop-04-extra-members"},
	},
	QualifiedKey: {
		Name:        "qualifiedKey",
		Description: "An object key is treated as a path if it is an attribute path, a qualified name or the core schema's URN.",
		NeededBy:    "Entra ID with `aadOptscim062020`",
		Source:      "Microsoft's list of known SCIM 2.0 compliance issues (requests with the aadOptscim062020 flag)",
		Fixtures:    []string{"entra-04-patch-aadOptscim062020"},
		Strict:      true,
	},
	UpsertOnAdd: {
		Name: "upsertOnAdd", Description: "If the filter in an `add` operation's path matches nothing, the value is created.",
		NeededBy: "Entra ID", Source: "RFC 7644 §3.5.2.1, which leaves this case undefined; Microsoft's SCIM Validator",
		Fixtures: []string{"entra-10-scim-validator", "interop-01-filtered-path-upsert"}, Strict: true,
	},
	UpsertOnReplace: {
		Name:        "upsertOnReplace",
		Description: "If the filter in a `replace` operation's path matches nothing, the value is created.",
		NeededBy:    "Entra ID, which otherwise retries forever",
		Source:      "RFC 7644 §3.5.2.3, which requires a noTarget error; Microsoft's list of known SCIM 2.0 compliance issues",
		Fixtures:    []string{"interop-01-filtered-path-upsert"},
	},
	RemoveByValue: {
		Name:        "removeByValue",
		Description: "A `remove` operation that specifies a value removes only that value.",
		NeededBy:    "Entra ID, JumpCloud, authentik",
		Source:      "Microsoft's list of known SCIM 2.0 compliance issues; the source code of authentik's SCIM provider",
		Fixtures:    []string{"entra-06-group-lifecycle", "authentik-01-full-sync"},
		Strict:      true,
	},
	RestoreInactive: {
		Name:        "restoreInactive",
		Description: "A POST request that matches an inactive user's `userName` and `externalId` reactivates that user.",
		NeededBy:    "Okta, when it has lost its link to an existing user",
		Source:      "Okta's integration test plan",
		Fixtures:    []string{"interop-02-restore-inactive"},
	},
	KeepExternalID: {
		Name: "keepExternalID", Description: "If a PUT request omits `externalId`, the current value is kept.",
		NeededBy: "OneLogin templates", Source: "OneLogin's SCIM templates, in which externalId is optional",
		Fixtures: []string{"interop-05-put-keeps-external-id"},
	},
	UnknownAttribute: {
		Name: "unknownAttribute", Description: "Attributes that are not defined in any schema are ignored.",
		NeededBy: "most clients, occasionally", Source: "RFC 7644 §3.3, which lets servers ignore unknown attributes",
		Fixtures: []string{"rfc-40-unknown-attributes"}, Strict: true,
	},
	DuplicateValue: {
		Name: "duplicateValue", Description: "Duplicate values in a list are stored only once.",
		NeededBy: "clients that use templates or merge lists", Source: "RFC 7643 §2.4, which forbids duplicate values",
		Fixtures: []string{"interop-06-loose-values"}, Strict: true,
	},
	LooseURN: {
		Name:        "looseURN",
		Description: "Incorrect separators in attribute names are corrected, such as a dot in place of a colon (or vice versa) or a missing colon.",
		NeededBy:    "administrators who type attribute names manually",
		Source:      "attribute mappings in vendors' manuals (…:2.0:User.department); Microsoft's SCIM tutorial (…:2.0User)",
		Fixtures:    []string{"interop-07-names"},
		Strict:      true,
	},
	TypographicQuotes: {
		Name: "typographicQuotes", Description: "Curly quotes in a filter are treated as straight quotes.",
		NeededBy: "administrators who paste filters", Source: "RFC 8259 §7, which requires straight quotes",
		Fixtures: []string{"interop-10-filters"},
	},
	UnknownMember: {
		Name: "unknownMember", Description: "If only some of the listed members exist, the others are skipped.",
		NeededBy: "Okta, which does not retry", Source: "Okta's Group Push guide, which says that any error stops the push",
		Fixtures: []string{"interop-11-members"}, Strict: true,
	},
	LabelsOnly: {
		Name:        "labelsOnly",
		Description: "A list element that contains only descriptive fields, such as `type`, is ignored.",
		NeededBy:    "clients that use templates, when a user has no email address or phone number",
		Source:      "RFC 7643 §2.4, in which type, primary and display only describe a value",
		Fixtures:    []string{"interop-08-no-value"},
		Strict:      true,
	},
	LooseTime: {
		Name:        "looseTime",
		Description: "Dates without a time, and timestamps in other formats, are converted to xsd:dateTime. UTC is assumed if no time zone is given.",
		NeededBy:    "dates from HR systems, scripts",
		Source:      "RFC 7643 §2.3.5, which requires both a date and a time",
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
