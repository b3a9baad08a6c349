package console

import (
	"domicile/fsm/directory"
	"domicile/internal/api"
)

const takeoverPath = "/takeover"

var takeoverPage = Page{
	Path: takeoverPath, Title: "Takeover by directory sync", Parent: "/people", File: "takeover", Requires: api.Do.AllowTakeover.Spec,
	Guide: "docs/customers/console.md#let-directory-sync-take-over-users",
	Show:  func(req *Request) (any, error) { return previewTakeover(req) },
	Actions: map[string]Button{
		"allow": {api.Do.AllowTakeover.Spec, func(req *Request) (Result, error) {
			_, err := runOp(req, api.Do.AllowTakeover, api.TakeoverConsent{})
			return Result{Text: "Directory sync may now take over these users."}, err
		}},
	},
}

func previewTakeover(req *Request) (api.TakeoverPreview, error) {
	return runOp(req, api.Do.AllowTakeover, api.TakeoverConsent{DryRun: true})
}

// checkTakeover asks for consent as soon as an identity provider could try to provision a user who has groups from sign-ins.
func (l *attentionList) checkTakeover() error {
	req := l.req
	if !api.Do.AllowTakeover.Allows(req.Caller) || !api.Do.ListScimTokens.Allows(req.Caller) {
		return nil
	}
	hasUsers, err := req.hasUsersFrom("jit")
	if err != nil || !hasUsers {
		return err
	}
	hasCredentials, err := hasSCIMCredentials(req)
	if err != nil || !hasCredentials {
		return err
	}
	takeover, err := previewTakeover(req)
	if kind := directory.KindOf(err); kind == directory.KindMoved || kind == directory.KindUnavailable {
		return nil // The organization accepts no change now, as during a move. Its overview is still needed.
	}
	if takeover.Count > 0 && !takeover.Allowed {
		item := l.add(warning, "docs/customers/console.md#let-directory-sync-take-over-users",
			"Directory sync needs your consent to take over %d users who get their groups from sign-ins.", takeover.Count)
		item.link("Review the users", req.URL(takeoverPath)).
			Detail = req.Language.Text("Until then, your identity provider can neither provision nor deactivate them.")
	}
	return err
}

func hasSCIMCredentials(req *Request) (bool, error) {
	tokens, err := runOp(req, api.Do.ListScimTokens, api.None{})
	if err != nil || len(tokens.Tokens) > 0 {
		return true, err
	}
	clients, err := runOp(req, api.Do.ListScimClients, api.None{})
	return len(clients.Clients) > 0, err
}

// hasUsersFrom reports whether the organization has a user with the given source.
func (req *Request) hasUsersFrom(source string) (bool, error) {
	found, err := runOp(req, api.Do.ListUsers, api.UserQuery{Source: source, Paging: api.Paging{PageSize: 1}})
	return len(found.Users) > 0, err
}
