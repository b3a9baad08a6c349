package console

import (
	"domicile/internal/api"
)

const (
	derivedEmailsPath  = "/derived-emails"
	derivedEmailsGuide = "docs/customers/profile.md#turn-on-derived-addresses"
)

var derivedEmailPages = []Page{
	{
		Path: derivedEmailsPath, Title: "Derived email addresses", Parent: "/attributes", File: "derived-emails",
		Requires: api.Do.PreviewDerivedEmails.Spec, Guide: derivedEmailsGuide,
		Tasks: []Task{
			{api.Do.UpdateOrganization.Spec, "Give applications an address for users without a mailbox: email, missing, work address, user name, UPN"},
		},
		Show: showDerivedEmails, Actions: map[string]Button{
			"turn-on":  {api.Do.UpdateOrganization.Spec, newDeriveEmailsAction(true, "Applications now get derived email addresses.")},
			"turn-off": {api.Do.UpdateOrganization.Spec, newDeriveEmailsAction(false, "Applications no longer get derived email addresses.")},
		},
	},
}

// derivedEmailsPage previews the opposite of the current setting.
type derivedEmailsPage struct {
	api.DerivedEmailsPreview
	More int // the number of changes that are not listed
}

func showDerivedEmails(req *Request) (any, error) {
	preview, err := runOp(req, api.Do.PreviewDerivedEmails, api.None{})
	return derivedEmailsPage{preview, preview.Count - len(preview.Changes)}, err
}

func newDeriveEmailsAction(derive bool, done string) Action {
	return func(req *Request) (Result, error) {
		patch, err := api.NewPatch[api.OrganizationChange](map[string]bool{"derive_emails": derive})
		if err == nil {
			_, err = runOp(req, api.Do.UpdateOrganization, patch)
		}
		return Result{Text: done}, err
	}
}

// checkDerivedEmails offers the setting. The offer can be dismissed, because an application may depend on today's addresses.
func (l *attentionList) checkDerivedEmails() error {
	if !api.Do.PreviewDerivedEmails.Allows(l.req.Caller) {
		return nil
	}
	canDerive, err := l.req.Console.CanDeriveEmails(l.req, l.req.NewCall())
	if canDerive {
		l.add(reminder, derivedEmailsGuide, "Applications get no email address for some users, or not their work address.").
			link("Preview derived addresses", l.req.URL(derivedEmailsPath)).DismissKey = l.req.dismissKey("derived emails")
	}
	return err
}
