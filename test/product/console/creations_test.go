package console_test

import (
	"net/http"
	"reflect"
	"slices"
	"strings"
	"testing"

	"domicile/internal/api"
	"domicile/test/product/regiontest"
)

// A creation runs an operation that leaves something behind, and returns a check of whether that still works, or is not yet listed.
type creation struct {
	operation api.Spec
	run       func(c *creator) (isUntouched func() bool)
	isKey     bool // It cannot outlast the key or link that created it.
}

// creations lists the operations whose result stops with its creator, or is listed on the overview.
var creations = []creation{
	{api.Do.CreateKey.Spec, func(c *creator) func() bool { return c.keyWorks(c.create(`{"name":"x","rights":["people:read"]}`)) }, true},
	{api.Do.CreateOrganizationKey.Spec, func(c *creator) func() bool { return c.keyWorks(c.create(`{"name":"x","rights":["people:read"]}`)) }, true},
	{api.Do.AdoptOrganizationKey.Spec, func(c *creator) func() bool { return c.keyWorks(c.create(`{}`, c.Params["key"])) }, true},
	{api.Do.CreateSetupLink.Spec, func(c *creator) func() bool { return c.linkOpens(c.create(`{"steps":["domains"]}`)) }, true},
	{api.Do.CreateConsoleLink.Spec, func(c *creator) func() bool { return c.linkOpens(c.create(`{"name":"bo","set":"read-only"}`)) }, true},

	{operation: api.Do.InviteUser.Spec, run: func(c *creator) func() bool {
		return c.canAccept(c.create(`{"email":"new@home.example","role":"administrator"}`)["id"])
	}},
	{operation: api.Do.SendInvitation.Spec, run: func(c *creator) func() bool {
		id := c.CreateResource("/users", `{"email":"again@home.example","role":"administrator","no_email":true}`)
		c.create(`{}`, id)
		return c.canAccept(id)
	}},
	// Once a user has accepted, their role and their address are the organization's, whoever has set them.
	{operation: api.Do.UpdateUser.Spec, run: func(c *creator) func() bool {
		return c.canAccept(c.create(`{"email":"other@home.example"}`, c.CreateResource("/users", `{"email":"one@home.example","role":"administrator"}`))["id"])
	}},
	{operation: api.Do.GiveRole.Spec, run: func(c *creator) func() bool {
		id := c.CreateResource("/users", `{"email":"member@home.example"}`)
		c.create(`{}`, id, "administrator")
		return c.canAccept(id)
	}},

	{operation: api.Do.CreateScimToken.Spec, run: func(c *creator) func() bool {
		token, _ := c.create(`{"name":"New token"}`)["token"].(string)
		isUnlisted := c.isUnlisted("New token", "")
		return func() bool {
			c.Env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "GET", Path: "/scim/v2/" + string(c.ID) + "/Users", Token: "Bearer " + token})
			return isUnlisted()
		}
	}},
	listed(api.Do.CreateScimClient.Spec, "", `{"name":"NAME"}`, ""),
	listed(api.Do.RotateScimClientSecret.Spec, `{"name":"NAME"}`, `{}`, "/scim-clients"),
	listed(api.Do.CreateMachineClient.Spec, "", `{"name":"NAME","api":"https://api.acme.example","scopes":["read"]}`, ""),
	listed(api.Do.CreateWebhook.Spec, "", webhookBody, ""),
	listed(api.Do.CreateWebhook.Spec, "", `{"name":"NAME stream","url":"https://siem.example/","format":"json_lines"}`, ""),
	listed(api.Do.UpdateWebhook.Spec, webhookBody, `{"url":"https://home.example/"}`, "/webhooks"),
	listed(api.Do.RotateWebhookSecret.Spec, webhookBody, "", "/webhooks"),
	listed(api.Do.Region.CreateWebhook.Spec, "", webhookBody, ""),
	listed(api.Do.Region.UpdateWebhook.Spec, webhookBody, `{"url":"https://home.example/"}`, "/webhooks"),
	listed(api.Do.Region.RotateWebhookSecret.Spec, webhookBody, "", "/webhooks"),
	listed(api.Do.CreateApplication.Spec, "", applicationBody, ""),
	listed(api.Do.UpdateApplication.Spec, applicationBody, `{"redirect_uris":["https://home.example/"]}`, "/applications"),
	listed(api.Do.RotateApplicationSecret.Spec, applicationBody, "", "/applications"),
	listed(api.Do.CreateAPI.Spec, "", `{"name":"NAME","identifier":"https://new.example"}`, ""),
	listed(api.Do.RotateAPISecret.Spec, `{"name":"NAME","identifier":"https://old.example"}`, "", "/apis"),
}

const (
	webhookBody     = `{"name":"NAME","url":"https://hooks.example/"}`
	applicationBody = `{"name":"NAME","redirect_uris":["https://app.example/"]}`
)

// listed describes an operation whose result continues. If it changes a resource, the operator first creates that at a path.
func listed(operation api.Spec, existing, body, path string) creation {
	return creation{operation: operation, run: func(c *creator) func() bool {
		named := func(text string) string { return strings.ReplaceAll(text, "NAME", "Result of "+operation.ID) }
		prefix, page := api.Base, "/region"
		if strings.HasPrefix(operation.Path, api.OrganizationsPath) {
			prefix, page = c.Path, ""
		}
		var ids []string
		if existing != "" {
			ids = append(ids, c.Env.MustDo(http.StatusCreated, regiontest.AdminRequest{Method: "POST", Path: prefix + path, Body: named(existing)})["id"].(string))
		}
		name, _ := c.create(named(body), ids...)["name"].(string)
		return c.isUnlisted(name, page)
	}}
}

// withoutCreator says why the other operations with a secret, an email address or a URL leave nothing that belongs to their caller.
var withoutCreator = map[string][]api.Spec{
	"It changes nothing.": {
		api.Do.PreviewReplaceConnection.Spec, api.Do.PreviewUpdateConnection.Spec, api.Do.PreviewUpdateOrganization.Spec, api.Do.PreviewSettings.Spec,
	},
	"Its code is useless without the client's secret, which has a creator.":                     {api.Do.ApproveScimClient.Spec},
	"Its URL lasts a minute, and the attacks in test/product/signin try it with a revoked key.": {api.Do.VouchForUser.Spec},
	"It names an account that exists, and returns nothing that opens it.": {
		api.Do.MailSetup.Spec, api.Do.ClearBreakGlassMark.Spec, api.Do.ResolveHold.Spec, api.Do.ReadmitGoogleUser.Spec,
	},
	"It sets the organization's identity provider or its own accounts, so its permission controls owners by design.": {
		api.Do.CreateOrganization.Spec, api.Do.UpdateOrganization.Spec, api.Do.CreateConnection.Spec, api.Do.ReplaceConnection.Spec,
		api.Do.UpdateConnection.Spec, api.Do.UpdateLegacy.Spec, api.Do.CreateConnectionRequest.Spec, api.Do.EditConnectionRequest.Spec,
	},
	"It needs region:write, which counts as the operator.": {
		api.Do.PutSettings.Spec, api.Do.ImportPart.Spec, api.Do.RequestMove.Spec, api.Do.CreateArchive.Spec,
	},
	"Its URLs are only shown.": {api.Do.UpdateBrand.Spec},
}

func TestCreations_coverEveryOperationWithSecretInviteeOrReceiver(t *testing.T) {
	isSecret := func(f api.Field) bool { return f.Type == reflect.TypeFor[api.Secret]() }
	isAddress := func(f api.Field) bool {
		return slices.Contains([]string{"email", "url", "uri", "contact"}, f.Rules["text"])
	}
	classified := make(map[string]bool)
	for _, c := range creations {
		classified[c.operation.ID] = true
	}
	for reason, operations := range withoutCreator {
		for _, o := range operations {
			if classified[o.ID] = true; !hasField(o.Out, isSecret) && !hasField(o.In, isAddress) {
				t.Errorf("%s needs no excuse: %s", o.ID, reason)
			}
		}
	}
	for _, o := range api.Specs() {
		if (hasField(o.Out, isSecret) || o.Method != http.MethodGet && hasField(o.In, isAddress)) && !classified[o.ID] {
			t.Errorf("%s returns a secret, or takes an email address or a URL: add it to creations or to withoutCreator", o.ID)
		}
	}
}

func hasField(t reflect.Type, matches func(api.Field) bool, parents ...reflect.Type) bool {
	for t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice || t.Kind() == reflect.Map {
		t = t.Elem()
	}
	if t.Kind() != reflect.Struct || slices.Contains(parents, t) {
		return false
	}
	if patch, ok := reflect.Zero(t).Interface().(interface{ ZeroValue() any }); ok {
		t = reflect.TypeOf(patch.ZeroValue())
	}
	return slices.ContainsFunc(api.FieldsOf(t, nil), func(f api.Field) bool { return matches(f) || hasField(f.Type, matches, append(parents, t)...) })
}
