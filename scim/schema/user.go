package schema

// The URNs of the standard schemas (RFC 7643 §8.7).
const (
	UserURN       = "urn:ietf:params:scim:schemas:core:2.0:User"
	GroupURN      = "urn:ietf:params:scim:schemas:core:2.0:Group"
	EnterpriseURN = "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User"
)

// User returns the User resource type of RFC 7643 §4.1, with the enterprise extension of §4.3.
func User() *ResourceType {
	return &ResourceType{
		Name:        "User",
		Endpoint:    "/Users",
		Description: "User Account",
		Core:        userSchema(),
		Extensions:  []Extension{{Schema: enterpriseSchema()}},
		common:      commonAttributes(),
	}
}

func userSchema() *Schema {
	return &Schema{ID: UserURN, Name: "User", Description: "User Account", Attributes: []Attribute{
		{Name: "userName", Required: true, Uniqueness: UniqueServer,
			Description: "The name that identifies the user. Must be unique within the organization (ignoring case)."},
		{Name: "name", Type: TypeComplex, Description: "The components of the user's name.", SubAttributes: []Attribute{
			{Name: "formatted", Description: "The full name, formatted for display."},
			{Name: "familyName", Description: "The family name, or last name."},
			{Name: "givenName", Description: "The given name, or first name."},
			{Name: "middleName", Description: "The middle name."},
			{Name: "honorificPrefix", Description: "The title that precedes the name, such as Ms."},
			{Name: "honorificSuffix", Description: "The suffix that follows the name, such as III."},
		}},
		{Name: "displayName", Description: "The user's display name."},
		{Name: "nickName", Description: "The user's nickname."},
		{
			Name:           "profileUrl",
			Type:           TypeReference,
			ReferenceTypes: []string{"external"},
			Description:    "The URL of the user's profile page.",
		},
		{Name: "title", Description: "The user's job title, such as Vice President."},
		{Name: "userType", Description: "The user's relationship to the organization, such as Employee."},
		{
			Name:        "preferredLanguage",
			Description: "The user's preferred language, in the same format as the Accept-Language header.",
		},
		{Name: "locale", Description: "The locale used to format dates, numbers and currency, such as en-US."},
		{Name: "timezone", Description: "The user's IANA time zone, such as Europe/Paris."},
		{Name: "active", Type: TypeBoolean, AlwaysSet: true, Description: "Whether the user can sign in."},
		{Name: "password", CaseExact: true, Mutability: WriteOnly, Returned: ReturnedNever,
			Description: "Passwords are accepted but never stored, because users sign in through the identity provider."},
		multiValuedAttribute("emails", "Email addresses.", TypeString, "work", "home", "other"),
		multiValuedAttribute("phoneNumbers", "Phone numbers.", TypeString, "work", "home", "mobile", "fax", "pager",
			"other"),
		multiValuedAttribute("ims", "The user's instant messaging addresses.", TypeString, "aim", "gtalk", "icq", "xmpp", "msn",
			"skype", "qq", "yahoo"),
		multiValuedAttribute("photos", "URLs of photos.", TypeReference, "photo", "thumbnail"),
		{Name: "addresses", Type: TypeComplex, MultiValued: true, Description: "Postal addresses.", SubAttributes: []Attribute{
			{Name: "formatted", Description: "The full postal address, formatted for display."},
			{Name: "streetAddress", Description: "The street address, including the house number."},
			{Name: "locality", Description: "The city or locality."},
			{Name: "region", Description: "The state or region."},
			{Name: "postalCode", Description: "Postal code."},
			{Name: "country", Description: "The country, preferably as an ISO 3166-1 code."},
			{
				Name:            "type",
				CanonicalValues: []string{"work", "home", "other"},
				Description:     "The type of postal address, such as work or home.",
			},
			{
				Name:        "primary",
				Type:        TypeBoolean,
				Description: "Whether this is the user's primary postal address. Only one can be primary.",
			},
		}},
		{Name: "groups", Type: TypeComplex, MultiValued: true, Mutability: ReadOnly, Linked: true,
			Description: "The groups that the user belongs to. To change a membership, update the group.",
			SubAttributes: []Attribute{
				{Name: "value", CaseExact: true, Mutability: ReadOnly, Description: "The group's ID."},
				{
					Name:           "$ref",
					Type:           TypeReference,
					CaseExact:      true,
					Mutability:     ReadOnly,
					ReferenceTypes: []string{"User", "Group"},
					Description:    "The group's URL.",
				},
				{Name: "display", Mutability: ReadOnly, Description: "The group's display name."},
				{
					Name:            "type",
					Mutability:      ReadOnly,
					CanonicalValues: []string{"direct", "indirect"},
					Description:     "Whether the user belongs to the group directly or through a nested group.",
				},
			}},
		multiValuedAttribute("entitlements", "The user's entitlements.", TypeString),
		multiValuedAttribute("roles", "The user's roles.", TypeString),
		multiValuedAttribute("x509Certificates", "The X.509 certificates issued to the user.", TypeBinary),
	}}
}

// multiValuedAttribute returns a multi-valued attribute with the default sub-attributes of RFC 7643 §2.4.
func multiValuedAttribute(name, description string, value Type, types ...string) Attribute {
	v := Attribute{Name: "value", Type: value, Description: "The value."}
	if value == TypeReference {
		v.CaseExact = true
		v.ReferenceTypes = []string{"external"}
	}
	if value == TypeBinary {
		v.CaseExact = true
	}
	return Attribute{Name: name, Type: TypeComplex, MultiValued: true, Description: description, SubAttributes: []Attribute{
		v,
		{Name: "display", Aliases: []string{"displayName"}, Description: "A human-readable version of the value."},
		{Name: "type", CanonicalValues: types, Description: "A label that describes what the value is used for."},
		{Name: "primary", Type: TypeBoolean, Description: "Whether this is the primary value. Only one value can be primary."},
	}}
}

func enterpriseSchema() *Schema {
	return &Schema{ID: EnterpriseURN, Name: "EnterpriseUser", Description: "Enterprise User", Attributes: []Attribute{
		{Name: "employeeNumber", Description: "The employee number or code that the organization assigned to the user."},
		{Name: "costCenter", Description: "The name of the user's cost center."},
		{Name: "organization", Description: "The name of the user's organization."},
		{Name: "division", Description: "The name of the user's division."},
		{Name: "department", Description: "The name of the user's department."},
		{Name: "manager", Type: TypeComplex, Description: "The user's manager.", SubAttributes: []Attribute{
			{Name: "value", CaseExact: true, Description: "The manager's user ID."},
			{
				Name:           "$ref",
				Type:           TypeReference,
				CaseExact:      true,
				ReferenceTypes: []string{"User"},
				Description:    "The URL of the manager's User resource.",
			},
			{Name: "displayName", Mutability: ReadOnly, Description: "The manager's display name."},
		}},
	}}
}
