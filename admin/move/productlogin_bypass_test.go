package move

import (
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

func TestMove_keepsInvitedUsersBehindTheProductsLogin(t *testing.T) {
	from, to := newSourceCluster(t, 0), newCluster(t, "us", "two")
	turnOnProductLogin := func(c *cluster) {
		settings := c.view().Settings()
		put := &command.PutSettings{ExpectVersion: settings.Version, SettingsFields: command.SettingsFields(settings.SettingsFields)}
		put.ProductLoginURL = "https://product.example/login"
		c.log.MustApply("", put)
	}
	invite := newCreateUserCommand("cy")
	invite.Source = directory.SourceInvited
	from.log.MustApply(acme, invite)
	turnOnProductLogin(from)

	from.requestAndConsentToMove(to)
	wantError(t, "set product_login_url")(to.importArchive(parseEnvelopes(from.writeArchive(api.ArchiveOrder{}))))
	must(from.freezeOrganization(t.Context(), operator, none))
	final := parseEnvelopes(from.writeArchive(api.ArchiveOrder{}))
	wantError(t, "set product_login_url")(to.importArchive(final))

	turnOnProductLogin(to)
	if arrival := must(to.importArchive(final)); arrival.Outcome != "moved" {
		t.Errorf("the outcome is %s", arrival.Outcome)
	}
}
