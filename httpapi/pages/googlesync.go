package pages

import (
	"domicile/fsm/directory"
	"domicile/internal/api"
)

// GoogleConsentOperation is the operation whose permissions a consent at Google needs.
var GoogleConsentOperation = api.Do.UpdateGoogleSync.Spec

// GoogleConnectedText follows a consent.
const GoogleConnectedText = "Google Workspace is connected."

// GoogleSyncPage shows the sync with Google Workspace. It also shows why a consent has failed.
var GoogleSyncPage = Page{
	Path: "/google-sync", Title: "Google Workspace", Section: sectionSync, File: "google-sync",
	Requires: api.Do.GetGoogleSync, Show: showGoogleSync, Actions: map[string]Action{
		"connect": func(*Request) (Result, error) { return Result{GoogleConsent: "/google-sync"}, nil },
	},
}

func showGoogleSync(req *Request) (any, error) {
	sync, err := runOp(req, api.Do.GetGoogleSync, api.None{})
	if directory.KindOf(err) == directory.KindNotFound {
		return (*api.GoogleSync)(nil), nil
	}
	return &sync, err
}
