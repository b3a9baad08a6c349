package admin

import (
	"context"
	"encoding/json"
	"slices"
	"strings"

	"domicile/admin/disclosure"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/scim/schema"
)

// listAttributes says which attributes an organization's people can have, and who gets each. Errors: KindNotFound.
func (s *Service) listAttributes(ctx context.Context, at api.At, _ api.None) (api.Attributes, error) {
	view, o, err := s.Read(ctx, at)
	if err != nil {
		return api.Attributes{}, err
	}
	org, now := o.Record(), directory.Time(s.deps.Now().UnixMicro())
	recipients := view.Recipients(org.ID)
	return api.Attributes{Withheld: org.Withheld, Attributes: collections.Map(attributesOf(o), func(name string) api.Attribute {
		shown := api.Attribute{Name: name, Withheld: directory.Lists(org.Withheld, name), Profile: directory.Lists(directory.ProfileAttributes, name)}
		for _, r := range recipients {
			if directory.Lists(r.Attributes, name) && (r.Expires == 0 || now < r.Expires) {
				shown.Recipients = append(shown.Recipients, api.Recipient{Kind: r.Kind, Name: r.Name})
			}
		}
		return shown
	})}, nil
}

// attributesOf names the standard attributes, and those of an organization's schemas that are stored.
func attributesOf(o *state.Organization) []string {
	names := directory.StandardAttributes()
	for kept := range o.Schemas() {
		extension, err := schema.ParseExtension([]byte(kept.Document))
		if err != nil || kept.Resource != "User" {
			continue
		}
		for _, a := range extension.Attributes {
			if a.Stored() {
				names = append(names, kept.URN+":"+a.Name)
			}
		}
	}
	return names
}

// withholdable refuses a name that is new on the list and no attribute of the organization: a slip would withhold nothing, in silence.
func withholdable(o *state.Organization, withheld []string) error {
	for _, name := range withheld {
		if strings.Contains(name, ":") && !slices.Contains(o.Record().Withheld, name) && !directory.Lists(attributesOf(o), name) {
			return directory.Errorf(directory.KindInvalid, "withheld_attributes", "no schema of the organization has the attribute %q", name)
		}
	}
	return nil
}

// listUserAttributes returns those of a user's attributes that the caller may see. Errors: KindNotFound.
func (s *Service) listUserAttributes(_ context.Context, at api.At, o *state.Organization, _ api.None) (shown api.UserAttributes, err error) {
	user, ok := o.User(directory.ResourceID(at.ID))
	if !ok {
		return shown, noUser(directory.ResourceID(at.ID))
	}
	for name, value := range user.AllAttributes() {
		withheld := directory.Lists(o.Record().Withheld, name)
		if at.User != "" || !withheld && disclosure.CanRead(at, name) {
			shown.Attributes = append(shown.Attributes, api.UserAttribute{Name: name, Value: json.RawMessage(value), Withheld: withheld})
		}
	}
	return shown, nil
}
