package console

import (
	"strconv"

	"domicile/internal/api"
)

var domainChangePage = Page{
	Path: "/change-domain", Title: "Move users to another domain", Parent: "/domains", File: "change-domain",
	Requires: api.Do.MoveUsersToDomain.Spec, APICall: api.Do.ListDomains.Spec, Guide: "docs/customers/change-domain.md",
	Show: showDomainChange, Actions: map[string]Button{"move": {api.Do.MoveUsersToDomain.Spec, moveUsersToDomain}},
	Tasks: []Task{{anyCaller{}, "Move users to another domain: rebranding, merger, change email addresses"}},
}

// maxMovedUsersShown is lower than the API's limit, which applies to the skipped users because each of them needs attention.
const maxMovedUsersShown = 50

// domainChange is the data for the page that moves users to another domain.
type domainChange struct {
	Domains  []string
	From, To string
	Result   *api.DomainChangeResult // nil until two domains are chosen
}

var domainChangeReasons = map[string]string{
	api.SkipSelf:       "This is you. Change your own address last, on your user’s page.",
	api.SkipTaken:      "Another user has or had the new address.",
	api.SkipLeaver:     "The new address belonged to a user who has left.",
	api.SkipBlocked:    "The new address belonged to a blocked user.",
	api.SkipReserved:   "One of the addresses belongs to the root user or a break-glass account.",
	api.SkipShared:     "Another user has the same current address.",
	api.SkipUnverified: "The current address was imported as unverified.",
	api.SkipProtected:  "The user is an owner or an administrator. Change the address on the user’s page.",
	api.SkipInvalid:    "The new address would be too long.",
	api.SkipChanged:    "The user changed during the move. Move the users again.",
}

func (d domainChange) basis() []string {
	if d.Result == nil || !d.Result.DryRun {
		return nil
	}
	basis := []string{strconv.Itoa(d.Result.Count)}
	for _, user := range d.Result.Moved {
		basis = append(basis, user.ID, user.From)
	}
	return basis
}

// Explain returns the English sentence for the reason why a user is skipped.
func (domainChange) Explain(reason string) string { return domainChangeReasons[reason] }

// Shown returns the first of the moved users.
func (d domainChange) Shown() []api.MovedUser {
	return d.Result.Moved[:min(len(d.Result.Moved), maxMovedUsersShown)]
}

// NotShown returns the number of the other moved users.
func (d domainChange) NotShown() int { return d.Result.Count - len(d.Shown()) }

func loadDomainChange(req *Request, from, to string) (domainChange, error) {
	all, err := runOp(req, api.Do.ListDomains, api.None{})
	return domainChange{Domains: domainList{Domains: all}.Owned(), From: from, To: to}, err
}

func showDomainChange(req *Request) (any, error) {
	return loadDomainChange(req, req.Form.Get("from"), req.Form.Get("to"))
}

// moveUsersToDomain shows a preview, whose button repeats the request with the field "sure".
func moveUsersToDomain(req *Request) (Result, error) {
	data, err := loadDomainChange(req, req.Form.Get("from"), req.Form.Get("to"))
	if err != nil {
		return Result{}, err
	}
	result, err := runOp(req, api.Do.MoveUsersToDomain, api.DomainChange{To: data.To, DryRun: !req.Form.Has("sure")}, data.From)
	if err != nil {
		return Result{}, err
	}
	data.Result = &result
	return Result{File: "change-domain", Data: data}, nil
}
