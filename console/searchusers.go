package console

import (
	"cmp"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/collections"
)

func (req *Request) newUserResult(u api.User) searchResult {
	result := searchResult{Name: req.Language.FormatUserName(cmp.Or(u.DisplayName, u.UserName)), URL: req.URL("/people/" + u.ID)}
	if result.Name != u.UserName {
		result.Detail = u.UserName
	}
	return result
}

func searchUsers(req *Request, search string) (searchSection, error) {
	found, err := runOp(req, api.Do.ListUsers, api.UserQuery{Search: search, Order: orderByName, Paging: firstResults})
	results := collections.Map(found.Users, req.newUserResult)
	return searchSection{Title: "Users", Results: results, MoreURL: moreResultsURL(req.URL("/people"), search, found.NextPage)}, err
}

func searchDeletedUsers(req *Request, search string) (searchSection, error) {
	found, err := runOp(req, api.Do.ListDeletedUsers, api.UserSearch{Search: search, Paging: firstResults})
	results := collections.Map(found.Users, func(u api.UserWithGroups) searchResult { return req.newUserResult(u.User) })
	return searchSection{Title: "Deleted users", Results: results, MoreURL: moreResultsURL(req.URL("/restore"), search, found.NextPage)}, err
}

func searchRootAndBreakGlass(req *Request, search string) (searchSection, error) {
	search = directory.Fold(search)
	results, err := findRootAndBreakGlass(req, func(address string) bool { return directory.ContainsWords(search, address) })
	return searchSection{Title: "Root and break-glass accounts", Results: results}, err
}

// findRootAndBreakGlass returns the accounts that are addresses in the organization's settings, if the caller may open those. The root
// account has a user only after its first sign-in, and a break-glass account never has one.
func findRootAndBreakGlass(req *Request, matches func(address string) bool) (results []searchResult, err error) {
	if !req.mayRunAll(api.Do.GetOrganization.Spec, mayOpenSettings) {
		return nil, nil
	}
	organization, err := runOp(req, api.Do.GetOrganization, api.None{})
	if root := organization.Root; root != nil && matches(root.Email) {
		results = append(results, searchResult{root.Email, req.Language.Text("Root account"), req.URL("/settings#root")})
	}
	for _, address := range organization.BreakGlass {
		if matches(address) {
			results = append(results, searchResult{address, req.Language.Text("Break-glass account"), req.URL("/settings#break_glass")})
		}
	}
	return results, err
}
