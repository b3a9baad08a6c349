package fsm

import (
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/internal/seal"
)

// randomConnectionCommand returns a random command for connection requests, domains, applications, signing keys or identity
// providers.
func (gen *generator) randomConnectionCommand(org directory.OrganizationID) command.Payload {
	switch n := gen.IntN(40); {
	case n < 6:
		return gen.randomPutConnectionRequestCommand(org)
	case n < 19:
		return gen.randomStepConnectionRequestCommand(org)
	case n < 20:
		return &command.DeleteConnectionRequest{ID: gen.randomConnectionRequestID()}
	case n < 24:
		return &command.PutDomain{Name: gen.randomDomain(), Challenge: gen.randomName("challenge", 3)}
	case n < 31:
		return gen.randomCheckDomainCommand(org)
	case n < 32:
		return &command.DeleteDomain{Name: gen.randomDomain()}
	case n < 35:
		return gen.randomPutApplicationCommand()
	case n < 36:
		return &command.DeleteApplication{ID: gen.randomApplicationID()}
	case n < 38:
		return gen.randomPutSigningKeyCommand()
	default:
		return gen.randomProviderCommand()
	}
}

// randomProviderCommand returns a command that stores, confirms or drops the documents of identity providers.
func (gen *generator) randomProviderCommand() command.Payload {
	if gen.view.Level() < levels.V0_41 || gen.IntN(2) == 0 {
		return gen.randomPutProviderCommand()
	}
	if gen.IntN(4) == 0 {
		return &command.DropProviders{Issuers: []string{gen.randomName("https://idp", 3), gen.randomName("https://idp", 3)}}
	}
	touch := new(command.TouchProviders)
	for range 1 + gen.IntN(4) {
		put := gen.randomPutProviderCommand()
		d := command.UnchangedDocument{Issuer: put.Issuer, Document: put.Document, Fetched: max(put.Fetched, gen.now), TTL: put.TTL}
		if stored, ok := gen.view.Provider(d.Issuer); ok && gen.IntN(5) > 0 {
			d.Seen = stored.CachedCopy(d.Document).Fetched
		}
		touch.Documents = append(touch.Documents, d)
	}
	return touch
}

// randomPutProviderCommand returns a command that stores an identity provider's discovery document or key set. The
// command's Seen hash usually matches the stored copy.
func (gen *generator) randomPutProviderCommand() *command.PutProvider {
	p := &command.PutProvider{
		Issuer: gen.randomName("https://idp", 3), Document: directory.ProviderDocument(1 + gen.IntN(2)),
		Fetched: gen.now + 60_000_000 - directory.Time(gen.IntN(60))*120_000_000,
		TTL:     directory.Time(gen.IntN(3)) * 300_000_000,
	}
	if stored, ok := gen.view.Provider(p.Issuer); ok && gen.IntN(5) > 0 {
		p.Seen = stored.CachedCopy(p.Document).Hash()
	}
	if gen.IntN(2) == 0 {
		p.Text = gen.randomName("document", 3)
	}
	if gen.IntN(2) == 0 {
		p.Moves = append(p.Moves, directory.EndpointMove{
			Endpoint: "jwks_uri", From: gen.randomName("host", 3), To: gen.randomName("host", 3),
		})
	}
	return p
}

// randomAlgorithmCommand returns a random OfferAlgorithm or PinAlgorithm command.
func (gen *generator) randomAlgorithmCommand(org directory.OrganizationID) command.Payload {
	connection := directory.ConnectionID(gen.randomName(string(org)+"-connection", 2))
	if gen.IntN(2) == 0 {
		return &command.OfferAlgorithm{Connection: connection, Algorithm: gen.randomAlgorithm()}
	}
	return &command.PinAlgorithm{Connection: connection, Algorithm: gen.randomAlgorithm()}
}

// randomAlgorithm returns a token signing algorithm, or occasionally an empty string.
func (gen *generator) randomAlgorithm() string {
	if gen.IntN(6) == 0 {
		return ""
	}
	return gen.randomName("ES", 3)
}

func (gen *generator) randomConnectionRequestID() directory.ConnectionRequestID {
	return directory.ConnectionRequestID(gen.randomName("request", 4))
}

func (gen *generator) randomDomain() string {
	if gen.IntN(20) == 0 {
		return "Not a domain"
	}
	return gen.randomName("d", 4) + ".example"
}

// randomDomains returns zero or more domains. In rare cases, the list includes an invalid or duplicate domain.
func (gen *generator) randomDomains() (list []string) {
	if gen.IntN(3) == 0 {
		return nil
	}
	for _, domain := range []string{"d0.example", "d1.example", "d2.example"} {
		if gen.IntN(2) == 0 {
			list = append(list, domain)
		}
	}
	if gen.IntN(30) == 0 {
		list = append(list, gen.randomDomain())
	}
	return list
}

// randomBreakGlassAddresses returns a few email addresses in the given domains. Sometimes it includes an invalid one.
func (gen *generator) randomBreakGlassAddresses(domains ...string) (list []string) {
	for range max(0, gen.IntN(4)-1) {
		if len(domains) > 0 {
			list = append(list, gen.randomName("glass", 3)+"@"+domains[gen.IntN(len(domains))])
		}
	}
	if gen.IntN(15) == 0 {
		list = append(list, gen.randomName("glass", 2))
	}
	return list
}

func (gen *generator) randomConnectionSettings() directory.ConnectionSettings {
	s := directory.ConnectionSettings{
		AuthMethod: directory.AuthBasic, MaxAge: int64(gen.IntN(2)) * 60, JustInTime: gen.IntN(2) == 0,
	}
	if gen.IntN(3) == 0 {
		s.AuthMethod = directory.AuthPrivateKey
		s.Scopes = []string{"groups"}
		s.Prompt = "login"
	}
	return s
}

func (gen *generator) randomSecret() seal.Sealed {
	if gen.IntN(3) == 0 {
		return nil
	}
	return seal.Sealed(gen.randomName("sealed", 9))
}

// randomSecretExpiry returns one of only three timestamps, so that updates often leave the expiry time unchanged.
func (gen *generator) randomSecretExpiry() directory.Time {
	return testEpoch * directory.Time(gen.IntN(3)) / 2
}

func (gen *generator) randomPutConnectionRequestCommand(org directory.OrganizationID) *command.PutConnectionRequest {
	p := &command.PutConnectionRequest{
		ID: gen.randomConnectionRequestID(), Connection: directory.ConnectionID(gen.randomName(string(org)+"-connection", 3)),
	}
	p.Issuer, p.ClientID, p.ClientSecret = gen.randomName("https://idp", 2), gen.randomName("client", 9), gen.randomSecret()
	p.SecretExpires, p.ConnectionSettings = gen.randomSecretExpiry(), gen.randomConnectionSettings()
	p.Domains = gen.randomDomains()
	p.BreakGlass, p.Phone.MayChange = gen.randomBreakGlassAddresses(p.Domains...), gen.IntN(2) == 0
	if o, ok := gen.view.Organization(org); ok {
		if old, ok := o.ConnectionRequest(p.ID); ok && gen.IntN(10) > 0 {
			p.ExpectVersion, p.Connection = old.Version, old.Connection
		}
		if c, ok := o.Connection(p.Connection); ok && gen.IntN(3) > 0 {
			// keep the client, but possibly change its authentication method
			p.Issuer, p.ClientID = c.Issuer, c.ClientID
		}
	}
	switch gen.IntN(20) {
	case 0:
		p.ExpectVersion = 3
	case 1:
		p.Connection = "org0-connection0"
	case 2:
		p.AuthMethod = "none"
	}
	return p
}

// randomStepConnectionRequestCommand returns a random command that changes a connection request's state. The transition
// is usually valid.
func (gen *generator) randomStepConnectionRequestCommand(org directory.OrganizationID) *command.StepConnectionRequest {
	r := &command.StepConnectionRequest{
		ID: gen.randomConnectionRequestID(), To: directory.ConnectionRequestState(gen.IntN(7)),
		Note: gen.randomName("note ", 3),
	}
	o, ok := gen.view.Organization(org)
	if !ok {
		return r
	}
	for request := range o.ConnectionRequests() {
		if _, ok := o.ConnectionRequest(r.ID); ok && gen.IntN(3) > 0 {
			continue
		}
		r.ID, r.ExpectVersion = request.ID, gen.randomExpectedVersion(request.Version)
		if gen.IntN(5) == 0 {
			continue
		}
		for to := directory.ConnectionRequestDraft; to <= directory.ConnectionRequestDisabled; to++ {
			if request.State.CanTransitionTo(to) {
				r.To = to // pick the last allowed state, so that the request makes progress
			}
		}
	}
	return r
}

// randomCheckDomainCommand returns a CheckDomain command. The command usually refers to an existing domain claim and
// has the correct challenge.
func (gen *generator) randomCheckDomainCommand(org directory.OrganizationID) *command.CheckDomain {
	d := &command.CheckDomain{Name: gen.randomDomain(), Challenge: "challenge0", Found: gen.IntN(3) > 0}
	if o, ok := gen.view.Organization(org); ok {
		for domain := range o.Domains() {
			if gen.IntN(2) == 0 {
				d.Name, d.Challenge = domain.Name, domain.Challenge
			}
		}
	}
	return d
}

func (gen *generator) randomPutSigningKeyCommand() *command.PutSigningKey {
	p := &command.PutSigningKey{
		ID: gen.randomName("key", 9), Use: directory.KeyIDToken, Private: seal.Sealed("private"),
		Public: gen.randomName("public", 9),
	}
	if gen.IntN(3) == 0 {
		p.Use = directory.AllKeyUses()[gen.IntN(len(directory.AllKeyUses()))]
	}
	if keys := gen.view.SigningKeys(p.Use); len(keys) > 0 && gen.IntN(8) > 0 {
		p.Expect = keys[len(keys)-1].ID
	}
	if gen.IntN(20) == 0 {
		p.Use = "other"
	}
	return p
}
