package model

import (
	"fmt"
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/seal"
	"domicile/scim/schema"
)

// groupKinds lists the kinds of groups. Every user is in one group of each kind.
var groupKinds = []struct {
	name string
	size int
}{{"Everybody", fullUsers}, {"Department", 50}, {"Project", 15}}

// membersPerCommand keeps the commands for a large group below command.MaxCommandBytes.
const membersPerCommand = 2000

// Secrets of all connections and all webhooks.
const (
	clientSecret  = "the client secret of a connection in the model"
	webhookSecret = "whsec_dGhlIHNlY3JldCBvZiBhIG1vZGVsJ3Mgd2ViaG9vay4="
)

// createRegion creates the settings, and all organizations with their users.
func (b *Builder) createRegion() {
	b.AddAsOperator("", &command.RaiseLevel{Level: b.Level})
	settings := command.SettingsFields{NewSCIM: directory.SCIMActive, RequestRate: -1}
	if b.Shape.LogsOnly {
		settings.EventDays = 1
	}
	b.AddAsOperator("", &command.PutSettings{SettingsFields: settings})
	for i := range b.Organizations {
		b.createOrganization(&b.Organizations[i])
	}
	if b.isBusy {
		b.addLosses() // They take so long that earlier sessions would expire.
	}
	b.readConnections()
	for i := range b.Organizations {
		b.linkAccount(b.Organizations[i].User(0))
	}
	b.readConnections() // The first sign-in has pinned the signing algorithm, which changes the version.
	for i := range b.Organizations {
		for o, n := &b.Organizations[i], 1; n < o.Users; n++ {
			b.MoveClock(b.Now() + millisecond)
			b.linkAccount(o.User(n))
		}
	}
	if b.isBusy {
		b.addActivity()
	}
}

func (b *Builder) createOrganization(o *Organization) {
	r := newRandom(streamSetup, o.number, 0)
	b.AddAsOperator(o.ID, &command.CreateOrganization{OrganizationFields: command.OrganizationFields{
		Slug: o.Slug, Name: fmt.Sprintf("Customer %d Incorporated", o.number), Domains: []string{o.Domain},
		Profile: directory.ProfileInterop, SCIM: directory.SCIMActive,
	}})
	b.AddAsOperator(o.ID, &command.CreateToken{Tokens: []command.NewToken{{
		ID: o.tokenID(), Hash: seal.HashToken(o.Token), Name: "identity provider", Hint: o.Token[len(o.Token)-4:],
	}}})
	b.AddAsOperator(o.ID, &command.PutConnection{
		ID: o.Connection, Issuer: o.Issuer, ClientID: r.uuid(), Enabled: true,
		ClientSecret:       b.seal(o, o.Connection.SecretRow(), clientSecret),
		ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthBasic},
	})
	// These commands have no notes, because their entries in the sync log would have expired.
	users, actor := make([]directory.ResourceID, o.Users), o.tokenActor()
	provision := func(p command.Payload) { b.Add(command.Command{Organization: o.ID, Actor: actor, Payload: p}) }
	for n := range users {
		b.MoveClock(b.Now() + millisecond)
		users[n] = o.User(n).ID()
		provision(&command.CreateUser{ID: users[n], Source: directory.SourceSCIM, UserFields: b.userFields(o.User(n), b.Now())})
	}
	for _, kind := range groupKinds {
		for first := 0; first < len(users); first += kind.size {
			id := directory.ResourceID(r.uuid())
			provision(&command.CreateGroup{
				ID: id, Source: directory.SourceSCIM, GroupFields: groupFields(fmt.Sprint(kind.name, " ", first/kind.size+1), r.uuid()),
			})
			for members := range slices.Chunk(users[first:min(first+kind.size, len(users))], membersPerCommand) {
				provision(&command.UpdateGroup{ID: id, Mode: command.MembersDelta, Add: members})
			}
		}
	}
}

var groupType = schema.Group()

func groupFields(name, externalID string) command.GroupFields {
	return command.GroupFields{
		DisplayName: name, DisplayNameKey: directory.Fold(name), ExternalID: externalID,
		Attributes: string(schema.Encode(groupType, schema.Object{"displayName": name, "externalId": externalID})),
	}
}

func (o *Organization) tokenID() directory.TokenID {
	r := newRandom(streamOrganization, o.number, 1)
	return directory.TokenID(r.uuid())
}

func (o *Organization) tokenActor() string { return "token:" + string(o.tokenID()) }

func (b *Builder) seal(o *Organization, row directory.SecretRow, secret string) seal.Sealed {
	if b.keyring == nil {
		return seal.Sealed(secret)
	}
	sealed, err := b.keyring.Seal(row.SealContext(b.Identity.Region, b.Identity.Cluster, o.ID), seal.NewSecret(secret))
	b.Fail(err)
	return sealed
}

// linkAccount signs a user in for the first time.
func (b *Builder) linkAccount(u User) {
	signIn := b.newSignIn(u, b.Now())
	given, family := u.names()
	signIn.Link = command.LinkUpdate{
		Evidence: directory.EvidenceUserName,
		Account:  directory.Account{Recorded: true, Source: directory.SourceSub, Email: u.Email(), Name: given + " " + family},
	}
	b.addSignIn(u, signIn)
}

// readConnections remembers the connections, because a sign-in must name the version of its connection.
func (b *Builder) readConnections() {
	view := b.Flush()
	b.connections = make([]directory.Connection, len(b.Organizations))
	for i := range b.Organizations {
		if connection, ok := view.Connection(b.Organizations[i].Connection); ok {
			b.connections[i] = *connection
		}
	}
}

func (b *Builder) disableConnections() {
	b.readConnections()
	for i := range b.connections {
		put := command.NewPutConnection(&b.connections[i])
		put.Enabled = false
		b.AddAsOperator(b.Organizations[i].ID, put)
	}
}

// replaceWebhooks gives the organizations webhooks that have received all events. Only the end of the history needs them, because a
// webhook keeps just its position and its last deliveries. A new webhook starts at the end of the feed.
func (b *Builder) replaceWebhooks() {
	for webhook := range b.Flush().Webhooks() {
		b.AddAsOperator(webhook.Organization, &command.DeleteWebhook{ID: webhook.ID})
	}
	interval := b.Shape.WebhookInterval
	for n := 1; interval > 0 && n < len(b.Organizations); n += interval {
		o, r := &b.Organizations[n], newRandom(streamWebhook, n, 0)
		id := directory.WebhookID(r.uuid())
		b.AddAsOperator(o.ID, &command.PutWebhook{
			ID: id, WebhookFields: directory.WebhookFields{Name: "application", URL: b.Server + WebhookPath},
			Secret: b.seal(o, id.SecretRow(), webhookSecret),
		})
	}
	for webhook := range b.Flush().Webhooks() {
		delivery := directory.Delivery{Event: webhook.Cursor, Type: directory.SessionEnded.String(), At: b.Now(), Status: 200, DurationMillis: 80}
		b.Add(command.Command{Organization: webhook.Organization, Actor: directory.ActorRegion, Payload: &command.AckWebhook{
			ID: webhook.ID, Before: webhook.Cursor, Cursor: webhook.Cursor,
			Attempts: slices.Repeat([]directory.Delivery{delivery}, directory.MaxDeliveries),
		}})
	}
}
