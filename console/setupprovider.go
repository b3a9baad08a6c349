package console

import (
	"maps"
	"slices"

	"domicile/internal/idp"
)

// paramProduct names the identity provider whose protocol the first step asks for. Unlike "provider", it does not finish the step.
const paramProduct = "product"

// providerChoices is the data for the first step, which asks for an identity provider, and then for one of its protocols.
type providerChoices struct {
	Product *idp.Provider // nil until an identity provider is chosen
	Tiles   []providerTile
}

// providerTile is an identity provider, or one of its protocols.
type providerTile struct {
	Name, URL string
	Protocols []string
	Current   bool
}

func loadProviderChoices(req *Request, f *setupFlow) (any, error) {
	var choices providerChoices
	isCurrent := func(p *idp.Provider) bool { return f.Current.Done && p.ID == f.Provider.ID }
	for _, guides := range listProducts() {
		if guides[0].ID == req.Query.Get(paramProduct) {
			choices = providerChoices{Product: guides[0]}
			for _, guide := range guides {
				choices.Tiles = append(choices.Tiles, providerTile{
					URL: f.firstStepURL(guide), Protocols: []string{guide.Protocol}, Current: isCurrent(guide),
				})
			}
			break
		}
		tile := providerTile{Name: guides[0].Name, URL: f.firstStepURL(guides[0]), Current: slices.ContainsFunc(guides, isCurrent)}
		if len(guides) > 1 {
			tile.URL = f.withParam(paramProduct, guides[0].ID).StepURL(f.Current.ID)
		}
		for _, guide := range guides {
			tile.Protocols = append(tile.Protocols, guide.Protocol)
		}
		choices.Tiles = append(choices.Tiles, tile)
	}
	return choices, nil
}

// listProducts returns the guides of each identity provider, OpenID Connect first. The generic guides come last.
func listProducts() (products [][]*idp.Provider) {
	var generic []*idp.Provider
	for _, guide := range slices.Concat(idp.All, idp.SAML) {
		i := slices.IndexFunc(products, func(guides []*idp.Provider) bool { return guides[0].Name == guide.Name })
		switch {
		case guide.Other():
			generic = append(generic, &guide)
		case i >= 0:
			products[i] = append(products[i], &guide)
		default:
			products = append(products, []*idp.Provider{&guide})
		}
	}
	return append(products, generic)
}

// firstStepURL returns the URL of the step with which a guide begins.
func (f *setupFlow) firstStepURL(guide *idp.Provider) string {
	chosen := f.withParam("provider", guide.ID)
	if f.Connection != nil {
		chosen = chosen.withParam("request", "new")
	}
	return chosen.StepURL(findFirstMatch(f.definitions, func(d setupStepDefinition) bool { return d.Protocol == guide.Protocol }).ID)
}

// withParam returns a copy of the flow whose links carry another query parameter.
func (f *setupFlow) withParam(name, value string) *setupFlow {
	copied := *f
	copied.query = maps.Clone(f.query)
	copied.query.Set(name, value)
	return &copied
}
