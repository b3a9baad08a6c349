package pages

import (
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/internal/idp"
)

var signInPages = []Page{
	{Path: "/sign-in", Title: "Single sign-on", File: "sign-in", Group: groupProvider, For: api.Do.ListConnections, CallsOut: true, Show: signIn, Acts: map[string]Act{
		"replace-secret": replaceSecret,
		"drop-secret":    press(api.Do.DropPreviousSecret, Done{Text: "The old secret was removed."}, "connection"),
		"algorithm":      submit(api.Do.PinAlgorithm, Done{Text: "The signing algorithm was accepted."}, "connection"),
		"mail-setup":     mailSetup,
		"stop-requiring": press(api.Do.StopRequiringSSO, Done{Text: "Invited people can sign in with a code by mail or a passkey again."}),
		"test":           testConnection, "disable": askDisable, "disable-now": disableConnection,
		"enable": press(api.Do.EnableConnection, Done{Text: "The connection was enabled again."}, "connection"),
	}},
	{Path: "/connect/:id", Title: "Connect an identity provider", File: "connect", Group: noMenu, For: api.Do.CreateConnectionRequest, CallsOut: true, Show: connect, Acts: map[string]Act{
		"create": createRequest,
	}},
	{Path: "/requests/:id", Title: "Connection request", File: "request", Group: noMenu, For: api.Do.GetConnectionRequest, CallsOut: true, Show: showRequest, Acts: map[string]Act{
		"edit": editRequest, "check": checkRequest, "test": testRequest,
		"delete":   press(api.Do.DeleteConnectionRequest, Done{Text: "The request was deleted.", To: "/sign-in"}),
		"submit":   submit(api.Do.SubmitConnectionRequest, Done{Text: "The request was submitted. You will get a mail when it has been reviewed."}),
		"withdraw": submit(api.Do.WithdrawConnectionRequest, Done{Text: "The request was withdrawn. You can edit it."}),
		"activate": activateRequest,
		"approve":  submit(api.Do.ApproveConnectionRequest, Done{Text: "The request was approved. An owner can now enable it."}),
		"return":   submit(api.Do.ReturnConnectionRequest, Done{Text: "The owner was asked for changes."}),
		"disable":  askDisable, "disable-now": disableConnection,
		"enable": submit(api.Do.EnableConnectionRequest, Done{Text: "The connection was enabled again."}),
	}},
}

// signInOf is what signIn shows.
type signInOf struct {
	Connections []shownConnection
	Requests    []api.ConnectionRequest // that are under way
	BreakGlass  []emergencyAddress
	MayName     bool // others of them
	MaySwitch   bool // connections off and on
	MayInvite   bool // somebody outside, with a set-up link
	RequiresSSO bool // invited people have to come through the provider
	Providers   []idp.Provider
}

// emergencyAddress may repair sign-in when the identity provider fails, once it is ready.
type emergencyAddress struct {
	Email string
	Known bool // whether it is ready, which not every visitor may know
	Ready bool // it has a passkey or recovery codes
}

func emergencyAddresses(v *Visit, addresses []string) ([]emergencyAddress, error) {
	all := collections.Map(addresses, func(address string) emergencyAddress { return emergencyAddress{Email: address} })
	if len(addresses) == 0 || !api.Do.ListCredentials.May(v.Caller) {
		return all, nil
	}
	held, err := ask(v, api.Do.ListCredentials, api.Paging{PageSize: 200})
	for i := range all {
		at := slices.IndexFunc(held.Credentials, func(c api.Credentials) bool { return c.Email == all[i].Email })
		if at >= 0 || held.NextPageToken == "" {
			all[i].Known, all[i].Ready = true, at >= 0 && len(held.Credentials[at].Passkeys)+held.Credentials[at].Recovery > 0
		}
	}
	return all, err
}

func mailSetup(v *Visit) (Done, error) {
	address := v.Form.Get("email")
	_, err := ask(v, api.Do.MailSetup, api.SetupMail{Email: address})
	return Done{Text: "The link was sent to %s.", About: []any{address}}, err
}

// shownConnection is a connection with what there is to know about it besides.
type shownConnection struct {
	api.Connection
	Provider *idp.Provider
	Last     *time.Time // that somebody signed in through it; nil: nobody, or not for the visitor
	Unproved []string   // of its domains; nobody is led here from there
	Others   bool       // name domains of their own, which are not led here
	Ahead    string     // name of one that has all domains in its place; empty: none
	Request  string     // id of the one that changes it; empty: none is under way
}

// Unused reports whether nobody has ever signed in through it, although it is on.
func (c shownConnection) Unused() bool { return c.Enabled && c.Algorithm == "" && c.Last == nil }

// soon is how long before its end a secret is spoken of.
const soon = 30 * 24 * time.Hour

// EndsSoon reports whether the secret should be replaced.
func (c shownConnection) EndsSoon() bool { return endsSoon(c.SecretExpires) }

func endsSoon(end *time.Time) bool { return end != nil && time.Until(*end) < soon }

// connectionsOf returns the organization's connections with what there is to know about them.
func connectionsOf(v *Visit) ([]shownConnection, error) {
	connections, err := ask(v, api.Do.ListConnections, api.None{})
	if err != nil {
		return nil, err
	}
	domains, err := domainsOf(v)
	if err != nil {
		return nil, err
	}
	last := map[string]*time.Time{}
	if api.Do.ListSignIns.May(v.Caller) {
		log, err := ask(v, api.Do.ListSignIns, api.SignInQuery{Outcome: "signed_in", Paging: api.Paging{PageSize: 200}})
		if err != nil {
			return nil, err
		}
		for i, row := range slices.Backward(log.Rows) {
			last[row.Connection] = &log.Rows[i].At
		}
	}
	var shown []shownConnection
	for _, c := range connections.Connections {
		if c.Rotating { // its provider is asked whether it takes the newest secret
			if c, err = ask(v, api.Do.GetConnection, api.None{}, c.ID); err != nil {
				return nil, err
			}
		}
		one := shownConnection{Connection: c, Provider: providerAt(c.Issuer), Last: last[c.ID], Ahead: aheadOf(connections.Connections, c.ID)}
		one.Others = slices.ContainsFunc(connections.Connections, func(other api.Connection) bool { return other.Enabled && len(other.Domains) > 0 })
		for _, name := range c.Domains {
			proved := slices.ContainsFunc(domains, func(d api.Domain) bool { return d.Name == name && d.Belongs })
			if !proved && api.Do.ListDomains.May(v.Caller) {
				one.Unproved = append(one.Unproved, name)
			}
		}
		shown = append(shown, one)
	}
	return shown, nil
}

// aheadOf returns the name of the connection to which people are led in place of another: of two that name no domain it is the older one.
func aheadOf(oldestFirst []api.Connection, id string) string {
	all := slices.DeleteFunc(slices.Clone(oldestFirst), func(c api.Connection) bool { return !c.Enabled || len(c.Domains) > 0 })
	if slices.IndexFunc(all, func(c api.Connection) bool { return c.ID == id }) < 1 {
		return ""
	}
	return all[0].Name
}

// domainsOf lists the organization's domains, as far as the visitor may know them.
func domainsOf(v *Visit) ([]api.Domain, error) {
	if !api.Do.ListDomains.May(v.Caller) {
		return nil, nil
	}
	all, err := ask(v, api.Do.ListDomains, api.None{})
	return all.Domains, err
}

// underWay lists the connection requests that somebody has still to do something about.
func underWay(v *Visit) ([]api.ConnectionRequest, error) {
	requests, err := ask(v, api.Do.ListConnectionRequests, api.None{})
	return slices.DeleteFunc(requests.Requests, func(r api.ConnectionRequest) bool { return r.State == "active" || r.State == "disabled" }), err
}

func signIn(v *Visit) (any, error) {
	shown := signInOf{
		Providers: idp.All, MayName: api.Do.UpdateOrganization.May(v.Caller), MaySwitch: api.Do.DisableConnection.May(v.Caller),
		MayInvite: api.Do.CreateSetupLink.May(v.Caller),
	}
	var err error
	if shown.Connections, err = connectionsOf(v); err != nil {
		return nil, err
	}
	if shown.Requests, err = underWay(v); err != nil {
		return nil, err
	}
	for i := range shown.Connections {
		for _, request := range shown.Requests {
			if request.Connection == shown.Connections[i].ID {
				shown.Connections[i].Request = request.ID
			}
		}
	}
	organization, err := ask(v, api.Do.GetOrganization, api.None{})
	if err != nil {
		return nil, err
	}
	shown.RequiresSSO = organization.SignIn.RequireSSO
	shown.BreakGlass, err = emergencyAddresses(v, organization.BreakGlass)
	return shown, err
}

// askDisable says first who could not sign in any more.
func askDisable(v *Visit) (Done, error) {
	id := v.Form.Get("connection")
	connection, err := ask(v, api.Do.GetConnection, api.None{}, id)
	if err != nil {
		return Done{}, err
	}
	preview, err := previewOf(v, api.SignInTrial{Connection: id})
	return Done{File: "question", Once: question{
		Title: "Disable %s?", About: connection.Name, Text: "Nobody can sign in through it until you enable it again.",
		Preview: preview, Do: "disable-now", Hidden: []Value{{"connection", id}}, Button: "Disable",
	}}, err
}

func disableConnection(v *Visit) (Done, error) {
	_, err := ask(v, api.Do.DisableConnection, api.None{}, v.Form.Get("connection"))
	return Done{Text: "The connection was disabled."}, err
}

func testConnection(v *Visit) (Done, error) {
	id := v.Form.Get("connection")
	ledger, err := v.Console.TryConnectionRequest(v, v.At(id))
	return Done{Trial: &Trial{ledger, id, id}}, err
}

func replaceSecret(v *Visit) (Done, error) {
	changed, err := askWith(v, api.Do.RotateSecret, v.Form, v.Form.Get("connection"))
	if changed.Refused {
		return Done{Text: "Your identity provider rejects the new secret. The old one still works. Replace the new secret, or wait until it is active there."}, err
	}
	return Done{Text: "The new secret is now used. The old one stays valid until you remove it."}, err
}

// connectOf is what connect shows: a guide, and the form.
type connectOf struct {
	*idp.Provider
	api.ConnectionSetup
	Begins url.Values // what is in the form at first
	Change string     // the name of the connection that is there; empty: it is a new one
}

func connect(v *Visit) (any, error) {
	shown := connectOf{Provider: idp.Named(v.ID)}
	organization, err := ask(v, api.Do.GetOrganization, api.None{})
	if err != nil {
		return nil, err
	}
	if id := v.Query.Get("connection"); id != "" {
		connection, err := ask(v, api.Do.GetConnection, api.None{}, id)
		if err != nil {
			return nil, err
		}
		shown.Provider, shown.ConnectionSetup, shown.Change = providerAt(connection.Issuer), connection.ConnectionSetup, connection.Name
		shown.Begins = beginsOf(connection, organization)
		shown.Begins.Set("connection", id)
		return shown, nil
	}
	if shown.ConnectionSetup, err = ask(v, api.Do.GetConnectionSetup, api.None{}); err != nil {
		return nil, err
	}
	free, err := freeDomains(v)
	if err != nil {
		return nil, err
	}
	shown.Begins = beginsOf(nil, organization)
	shown.Begins.Set("auth_method", shown.SignIn.AuthMethod)
	shown.Begins.Set("domains", strings.Join(free, "\n"))
	if shown.SignIn.Same {
		shown.Begins.Set("issuer", shown.SignIn.Issuer)
	}
	if organization.SCIM == "off" {
		shown.Begins.Set("directory_sync", "true")
	}
	return shown, nil
}

// freeDomains lists the organization's domains that lead to no connection yet. One that names none has all that others do not name.
func freeDomains(v *Visit) (names []string, err error) {
	domains, err := domainsOf(v)
	if err != nil {
		return nil, err
	}
	connections, err := ask(v, api.Do.ListConnections, api.None{})
	for _, domain := range domains {
		if !slices.ContainsFunc(connections.Connections, func(c api.Connection) bool {
			return c.Enabled && (len(c.Domains) == 0 || slices.Contains(c.Domains, domain.Name))
		}) {
			names = append(names, domain.Name)
		}
	}
	return names, err
}

// beginsOf is the form for a change of what is there, together with what is chosen for the whole organization.
func beginsOf(there any, organization api.Organization) url.Values {
	begins := formOf(map[string]any{"break_glass": organization.BreakGlass, "phone": organization.Phone})
	maps.Copy(begins, formOf(there))
	return begins
}

// saidOver returns what a form says of a connection, and for what it does not that with which it began. All of it is sent: the console itself sees
// what is as in force. The end of a secret stays with the secret.
func saidOver(v *Visit, begins url.Values) url.Values {
	said, touched := maps.Clone(begins), v.touched(v.Form)
	said.Del("client_secret_expires_at")
	maps.Copy(said, touched)
	said.Set("free_domains", "true")
	v.Untouched = nil
	return said
}

func createRequest(v *Visit) (Done, error) {
	shown, err := connect(v)
	if err != nil {
		return Done{}, err
	}
	request, err := askWith(v, api.Do.CreateConnectionRequest, saidOver(v, shown.(connectOf).Begins))
	if directory.KindOf(err) == directory.KindConflict {
		requests, _ := underWay(v)
		for _, other := range requests {
			if other.Connection == v.Form.Get("connection") {
				return Done{There: "/requests/" + other.ID}, directory.Errorf(directory.KindConflict, "", "a change of this connection is under way already: go on with that one")
			}
		}
	}
	return Done{Text: "Saved. Test sign-in, then submit the request.", To: "/requests/" + request.ID}, err
}

// requestOf is what showRequest shows.
type requestOf struct {
	api.ConnectionRequest
	*idp.Provider
	Begins url.Values
}

// Editable reports whether the request may still be changed.
func (r requestOf) Editable() bool { return r.State != "active" && r.State != "disabled" }

// Missing lists the domains that still have to be proved.
func (r requestOf) Missing() (names []string) {
	for _, domain := range r.Domains {
		if !domain.Belongs {
			names = append(names, domain.Name)
		}
	}
	return names
}

func showRequest(v *Visit) (any, error) {
	request, err := ask(v, api.Do.GetConnectionRequest, api.None{}, v.ID)
	if err != nil {
		return nil, err
	}
	shown := requestOf{ConnectionRequest: request, Provider: providerAt(request.Issuer), Begins: formOf(request)}
	var names []string
	for _, domain := range request.Domains {
		names = append(names, domain.Name)
	}
	shown.Begins.Set("domains", strings.Join(names, "\n"))
	return shown, nil
}

func editRequest(v *Visit) (Done, error) {
	shown, err := showRequest(v)
	if err != nil {
		return Done{}, err
	}
	_, err = askWith(v, api.Do.EditConnectionRequest, saidOver(v, shown.(requestOf).Begins), v.ID)
	return Done{Text: "Saved. The request is a draft again."}, err
}

func checkRequest(v *Visit) (Done, error) {
	found, err := ask(v, api.Do.CheckConnectionRequest, api.None{}, v.ID)
	if err != nil {
		return Done{}, err
	}
	shown, err := showRequest(v)
	if err != nil {
		return Done{}, err
	}
	request := shown.(requestOf)
	request.Discovery = &found
	return Done{File: "request", Once: request}, nil
}

func testRequest(v *Visit) (Done, error) {
	request, err := ask(v, api.Do.GetConnectionRequest, api.None{}, v.ID)
	if err != nil {
		return Done{}, err
	}
	ledger, err := v.Console.TryConnectionRequest(v, v.At(v.ID))
	return Done{Trial: &Trial{ledger, v.ID, request.Connection}}, err
}

// activateRequest says what is still missing.
func activateRequest(v *Visit) (Done, error) {
	request, err := askWith(v, api.Do.ActivateConnectionRequest, v.Form, v.ID)
	if err != nil {
		return Done{}, err
	}
	connections, err := ask(v, api.Do.ListConnections, api.None{})
	missing, ahead := strings.Join(requestOf{ConnectionRequest: request}.Missing(), ", "), aheadOf(connections.Connections, request.Connection)
	switch {
	case request.Refused:
		return Done{Text: "The connection is enabled, but your identity provider rejects this client ID or secret. Check them there."}, err
	case missing != "":
		return Done{Text: "The connection is enabled. It will be used when these domains are verified: %s.", About: []any{missing}}, err
	case ahead != "":
		return Done{Text: "The connection is enabled but not used, because all your domains belong to %s. Choose the domains for this connection.", About: []any{ahead}}, err
	default:
		return Done{Text: "Single sign-on is enabled. People now sign in through your identity provider."}, err
	}
}
