package admin

import (
	"context"
	"encoding/json"
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/scim/schema"
	"domicile/service/disclosure"
)

// listAttributes returns the attributes that an organization's users can have, and the recipients of each attribute.
func (s *Service) listAttributes(ctx context.Context, call api.Call, _ api.None) (api.Attributes, error) {
	view, o, err := s.ReadOrganization(ctx, call)
	if err != nil {
		return api.Attributes{}, err
	}
	org, now := o.Record(), directory.Time(s.deps.Now().UnixMicro())
	recipients := view.Recipients(org.ID)
	return api.Attributes{
		Withheld: org.Withheld,
		Attributes: collections.Map(listAttributeNames(o), func(name string) api.Attribute {
			attr := api.Attribute{
				Name:     name,
				Withheld: directory.ContainsAttribute(org.Withheld, name),
				Profile:  directory.ContainsAttribute(directory.ProfileAttributes, name),
			}
			for _, r := range recipients {
				if directory.ContainsAttribute(r.Attributes, name) && (r.Expires == 0 || now < r.Expires) {
					attr.Recipients = append(attr.Recipients, api.Recipient{Kind: r.Kind, Name: r.Name, IsStream: r.IsStream})
				}
			}
			return attr
		}),
	}, nil
}

// listAttributeNames returns the names of the standard attributes, followed by those of the stored attributes in the
// organization's user extension schemas.
func listAttributeNames(o *state.Organization) []string {
	names := directory.StandardAttributes()
	for stored := range o.Schemas() {
		extension, err := schema.ParseExtension([]byte(stored.Document))
		if err != nil || stored.Resource != "User" {
			continue
		}
		for _, a := range extension.Attributes {
			if a.IsStored() {
				names = append(names, stored.URN+":"+a.Name)
			}
		}
	}
	return names
}

// validateWithheldAttributes checks that each newly withheld extension attribute is defined in one of the
// organization's schemas. Without this check, a misspelled name would be accepted and the real attribute would still be
// sent.
func validateWithheldAttributes(o *state.Organization, withheld []string) error {
	for _, name := range withheld {
		if strings.Contains(name, ":") && !slices.Contains(o.Record().Withheld, name) &&
			!directory.ContainsAttribute(listAttributeNames(o), name) {
			return directory.Errorf(directory.KindInvalid, "withheld_attributes",
				"attribute %q is not defined in any of the organization's schemas", name)
		}
	}
	return nil
}

// listUserAttributes returns the attributes of a user that the caller is allowed to see.
func (s *Service) listUserAttributes(
	_ context.Context, call api.Call, o *state.Organization, _ api.None,
) (out api.UserAttributes, err error) {
	user, ok := o.User(directory.ResourceID(call.ID))
	if !ok {
		return out, userNotFoundError(directory.ResourceID(call.ID))
	}
	return api.UserAttributes{Attributes: visibleAttributes(call, o, user)}, nil
}

func visibleAttributes(call api.Call, o *state.Organization, user *directory.User) (attributes []api.UserAttribute) {
	for name, value := range user.AllAttributes() {
		withheld := directory.ContainsAttribute(o.Record().Withheld, name)
		if call.User != "" || !withheld && disclosure.CanReadAttribute(call, name) {
			attributes = append(attributes, api.UserAttribute{
				Name: name, Value: json.RawMessage(value), Withheld: withheld,
			})
		}
	}
	return attributes
}
