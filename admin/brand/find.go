package brand

import (
	"cmp"
	"context"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/ui"
)

// Finder looks up brands in this node's view. If a lookup fails, Finder falls back to the region's brand, so that pages
// and emails can still be rendered.
type Finder struct {
	Viewer state.Viewer
	Region func() *ui.Brand // returns the region's current brand
}

// FindOrganizationWithBrand returns the named organization if it has a brand. The name can be an organization ID, a
// slug, a connection ID or a domain.
func (f Finder) FindOrganizationWithBrand(ctx context.Context, name string) (*directory.Organization, bool) {
	if o := f.findBrandedOrganization(ctx, state.Local(), name); o != nil {
		return o.Record(), true
	}
	return nil, false
}

// Find returns the named organization's brand, or the region's brand if the organization has none. It accepts the same
// names as FindOrganizationWithBrand.
func (f Finder) Find(ctx context.Context, name string) *ui.Brand {
	return f.brandFor(f.findBrandedOrganization(ctx, state.Local(), name))
}

// FindAsset returns one of an organization's brand files. If the file is not in the local view, FindAsset tries a confirmed
// view, because the page that links to the file may have come from a node with newer data.
func (f Finder) FindAsset(ctx context.Context, id, file string) (ui.Asset, bool) {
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

// findBrandedOrganization returns the named organization, or nil if it does not exist or has no brand.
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
