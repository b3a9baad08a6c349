package jobs

import (
	"slices"
	"testing"

	"domicile/fsm/directory"
	"domicile/internal/ui"
)

func TestNotices_declareTheirGuide(t *testing.T) {
	for _, n := range append(notices[:], holdLimitNotice, googleQuestionNotice, rolloverNotice) {
		needsGuide := n.page != reviewsPage && n.advice != "You don’t need to do anything."
		if hasGuide := ui.Domicile.GuideURL(n.guide) != ""; hasGuide != needsGuide {
			t.Errorf("%q has the guide %q", n.subject, n.guide)
		}
	}
}

func TestEmails_linkToGuideExceptForOperators(t *testing.T) {
	env := newTestEnv(t)
	env.createOrganization("acme", "rosa@acme.example")
	env.addFailures("acme", directory.SyncRow{Name: "ann"})
	operators := []string{"desk@saas.example"}
	composer, view := emailComposer{operators: operators, Language: ui.New().Languages()[0]}, env.FSM.View()
	o, _ := view.Organization("acme")
	emails := composer.composeEmails(view, &directory.Message{Kind: directory.MessageWebhook, Detail: directory.DetailGone})
	emails = append(emails, composer.composeFailureEmail(o))
	for _, n := range notices {
		if n.kind != directory.MessageSuspended {
			m := &directory.Message{Kind: n.kind, Organization: "acme", Subject: "ann@acme.example", Detail: n.detail}
			emails = append(emails, composer.composeEmails(view, m)...)
		}
	}
	if len(emails) < 40 {
		t.Errorf("composed only %d emails", len(emails))
	}
	for _, email := range emails {
		isForOperator := slices.Contains(operators, email.To)
		if isForOperator != (email.Guide == "") || isForOperator != (email.Organization == "") {
			t.Errorf("%q to %s has the guide %q, with the brand of %q", email.Subject, email.To, email.Guide, email.Organization)
		}
	}
}
