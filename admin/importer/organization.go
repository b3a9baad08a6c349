package importer

import (
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
)

// FindOrganization returns the existing organization that matches the request, or nil if there is none. It also returns
// the name of the field that matched.
func FindOrganization(view *state.View, in *api.ImportOrganization) (found *directory.Organization, by string, err error) {
	if o, ok := view.OrganizationByReferenceID(in.ReferenceID); ok && in.ReferenceID != "" {
		found = o.Record()
		if findMatchingField(found, in) != "" || in.New != nil && in.New.Slug == found.Slug {
			return found, "reference_id", nil
		}
		if others := findMatchingOrganizations(view, in, true); len(others) > 0 {
			return nil, "", conflictErrorf("the ID belongs to organization %s, but %q refers to organization %s; correct the ID or the name", found.Slug, in.KnownAs, others[0].Slug)
		}
		return found, "reference_id", nil
	}
	switch all := findMatchingOrganizations(view, in, in.ReferenceID == ""); len(all) {
	case 0:
		return nil, "", checkNotMoved(view, in)
	case 1:
		return all[0], findMatchingField(all[0], in), nil
	default:
		return nil, "", conflictErrorf("%q matches both %s and %s; specify the organization by its ID", in.KnownAs,
			all[0].Slug, all[1].Slug)
	}
}

// CheckMatch returns an error if the result of FindOrganization must not get the request's data.
func CheckMatch(found *directory.Organization, in *api.ImportOrganization, by string, trustNames bool) error {
	// An import finds an organization that it has created by its name, so the slug must vouch for that.
	hasRequestedSlug := in.New != nil && in.New.Slug == found.Slug
	switch {
	case by == "name" && !hasRequestedSlug && !trustNames:
		return conflictErrorf("%q matches organization %s only by its name, which owners choose; "+
			"replace the name with the slug, or check the matches and pass --trust-names", in.KnownAs, found.Slug)
	case in.New != nil && in.New.Suspended && !found.Suspended:
		return conflictErrorf("the organization is disabled in the source, so its users would gain access to %s; "+
			"suspend that organization, or correct the file", found.Slug)
	}
	return nil
}

// checkNotMoved returns an error if the requested organization has moved to another cluster. Recreating the
// organization would bring its users back to this region, even those who were erased, and this region would no longer
// point clients to the organization's new URL.
func checkNotMoved(view *state.View, in *api.ImportOrganization) error {
	names := []string{directory.Fold(in.KnownAs)}
	if in.New != nil {
		names = append(names, in.New.Slug)
	}
	move, _ := view.LatestOutboundMoveByReferenceID(in.ReferenceID)
	for _, name := range names {
		if named, left := view.LatestOutboundMove(name); left && (named.ReferenceID == "" || in.ReferenceID == "") {
			move = named
		}
	}
	if move == nil {
		return nil
	}
	return conflictErrorf("organization %s has moved to %s (cluster %s); run the import there", move.Slug,
		move.Other.Region.URL, move.Other.ID)
}

// findMatchingOrganizations returns the organizations that match the request's KnownAs field. It skips organizations
// that have a reference ID unless includeReferenced is true. It falls back to matching by name only if nothing else
// matches.
func findMatchingOrganizations(view *state.View, in *api.ImportOrganization, includeReferenced bool) []*directory.Organization {
	var exact, named []*directory.Organization
	key := directory.Fold(in.KnownAs)
	if key == "" {
		return nil
	}
	mayMatch := func(s state.Summary) bool { return key == string(s.ID) || strings.Contains(s.SearchText, key) }
	for o := range view.SelectOrganizations("", mayMatch) {
		switch by := findMatchingField(o.Record(), in); {
		case by == "" || !includeReferenced && o.Record().ReferenceID != "":
		case by == "name":
			named = append(named, o.Record())
		default:
			exact = append(exact, o.Record())
		}
	}
	if len(exact) > 0 {
		return exact
	}
	return named
}

// findMatchingField returns the name of the organization field that matches the request's KnownAs field. It returns "" if
// no field matches.
func findMatchingField(org *directory.Organization, in *api.ImportOrganization) string {
	switch key := directory.Fold(in.KnownAs); {
	case key == "":
		return ""
	case key == string(org.ID):
		return "id"
	case key == org.Slug:
		return "slug"
	case in.KnownAs == org.ReferenceID:
		return "reference_id"
	case !in.IgnoreNames && key == directory.Fold(org.Name):
		return "name"
	}
	return ""
}
