package schema

// Group returns the Group resource type of RFC 7643 §4.2.
func Group() *ResourceType {
	return &ResourceType{
		Name:        "Group",
		Endpoint:    "/Groups",
		Description: "Group",
		Core:        groupSchema(),
		common:      commonAttributes(),
	}
}

// groupSchema returns the core Group schema. It differs from the listing in RFC 7643 §8.7.1 in two ways. It marks
// displayName as required, in line with §4.2. It also includes members.display, because every client sends and reads
// that sub-attribute.
func groupSchema() *Schema {
	return &Schema{ID: GroupURN, Name: "Group", Description: "Group", Attributes: []Attribute{
		{Name: "displayName", Required: true, Uniqueness: UniqueServer,
			Description: "The name of the group. Must be unique within the organization (ignoring case), unless each group with that name has a different externalId."},
		{
			Name: "members", Type: TypeComplex, MultiValued: true, Linked: true, Description: "The members of the group.",
			SubAttributes: []Attribute{
				{Name: "value", CaseExact: true, Mutability: Immutable, Description: "The member's ID."},
				{
					Name:           "$ref",
					Type:           TypeReference,
					CaseExact:      true,
					Mutability:     Immutable,
					ReferenceTypes: []string{"User", "Group"},
					Description:    "The member's URL.",
				},
				{
					Name:            "type",
					Mutability:      Immutable,
					CanonicalValues: []string{"User", "Group"},
					Description:     "Whether the member is a user or a group.",
				},
				{
					Name:        "display",
					Mutability:  Immutable,
					Aliases:     []string{"displayName"},
					Description: "The member's display name.",
				},
			},
		},
	}}
}
