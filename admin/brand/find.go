package brand

import (
	"cmp"
	"context"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/ui"
)

// Finder looks up brands in this node's view. If it finds none, the region's brand is used: no page or mail fails because of its brand.
type Finder struct {
	Viewer state.Viewer
	Region func() *ui.Brand // as it is at the time
}

// Owner returns the organization with an id, a slug, a connection or a domain, if it has a brand.
func (f Finder) Owner(ctx context.Context, name string) (*directory.Organization, bool) {
	if o := f.findBrandedOrganization(ctx, state.Local(), name); o != nil {
		return o.Record(), true
	}
	return nil, false
}

// Find returns the brand of an organization, by any name that Owner takes, or else the region's.
func (f Finder) Find(ctx context.Context, name string) *ui.Brand {
	return f.brandFor(f.findBrandedOrganization(ctx, state.Local(), name))
}

// Asset finds a file of an organization's brand. The page that names it may come from a node that is ahead of this one.
func (f Finder) Asset(ctx context.Context, id, file string) (ui.Asset, bool) {
	if asset, ok := f.Find(ctx, id).Asset(file); ok {
		return asset, true
	}
	return f.brandFor(f.findBrandedOrganization(ctx, state.Confirmed(), id)).Asset(file)
}

func (f Finder) brandFor(o *state.Organization) *ui.Brand {
	if o == nil {
		return f.Region()
	}
	return f.Region().ForOrganization(string(o.Record().ID), o.Record().Name, ui.BrandSettings(o.Brand().BrandFields))
}

// findBrandedOrganization returns nil where there is no such organization, or it has no brand.
func (f Finder) findBrandedOrganization(ctx context.Context, freshness state.Freshness, name string) *state.Organization {
	if name == "" {
		return nil
	}
	view, err := f.Viewer.View(ctx, freshness)
	if err != nil {
		return nil
	}
	id := directory.OrganizationID(name)
	if connection, ok := view.Connection(directory.ConnectionID(name)); ok {
		id = connection.Organization
	}
	byID, _ := view.Organization(id)
	bySlug, _ := view.OrganizationBySlug(name)
	byDomain, _ := view.OrganizationByDomain(name)
	if o := cmp.Or(byID, bySlug, byDomain); o != nil && o.Brand().Version != 0 {
		return o
	}
	return nil
}
