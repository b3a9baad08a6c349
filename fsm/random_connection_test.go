package fsm

import (
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/seal"
)

// connectionCommand returns a random command for connection requests, domains, applications, signing keys or identity
// providers.
func (w *generator) connectionCommand(org directory.OrganizationID) command.Payload {
	switch n := w.IntN(40); {
	case n < 6:
		return w.putConnectionRequest(org)
	case n < 19:
		return w.stepConnectionRequest(org)
	case n < 20:
		return &command.DeleteConnectionRequest{ID: w.request()}
	case n < 24:
		return &command.PutDomain{Name: w.domain(), Challenge: w.name("challenge", 3)}
	case n < 31:
		return w.checkDomain(org)
	case n < 32:
		return &command.DeleteDomain{Name: w.domain()}
	case n < 35:
		return w.putApplication()
	case n < 36:
		return &command.DeleteApplication{ID: w.application()}
	case n < 38:
		return w.putSigningKey()
	default:
		return w.putProvider()
	}
}

// putProvider returns a command that stores a fetched document, usually with the correct hash of the stored copy.
func (w *generator) putProvider() *command.PutProvider {
	p := &command.PutProvider{
		Issuer: w.name("https://idp", 3), Document: directory.ProviderDocument(1 + w.IntN(2)),
		Fetched: w.now + 60_000_000 - directory.Time(w.IntN(60))*120_000_000, Life: directory.Time(w.IntN(3)) * 300_000_000,
	}
	if stored, ok := w.view.Provider(p.Issuer); ok && w.IntN(5) > 0 {
		p.Seen = stored.CachedCopy(p.Document).Hash()
	}
	if w.IntN(2) == 0 {
		p.Text = w.name("document", 3)
	}
	if w.IntN(2) == 0 {
		p.Moves = append(p.Moves, directory.ProviderMove{Endpoint: "jwks_uri", From: w.name("host", 3), To: w.name("host", 3)})
	}
	return p
}

// algorithmCommand returns a command that offers or pins a signing algorithm.
func (w *generator) algorithmCommand(org directory.OrganizationID) command.Payload {
	connection := directory.ConnectionID(w.name(string(org)+"-connection", 2))
	if w.IntN(2) == 0 {
		return &command.OfferAlgorithm{Connection: connection, Algorithm: w.algorithm()}
	}
	return &command.PinAlgorithm{Connection: connection, Algorithm: w.algorithm()}
}

// algorithm returns a token signing algorithm, or occasionally an empty string.
func (w *generator) algorithm() string {
	if w.IntN(6) == 0 {
		return ""
	}
	return w.name("ES", 3)
}

func (w *generator) request() directory.ConnectionRequestID {
	return directory.ConnectionRequestID(w.name("request", 4))
}

func (w *generator) domain() string {
	if w.IntN(20) == 0 {
		return "Not a domain"
	}
	return w.name("d", 4) + ".example"
}

// domains returns zero or more domains. Rarely, one of them is invalid or a duplicate.
func (w *generator) domains() (list []string) {
	if w.IntN(3) == 0 {
		return nil
	}
	for _, domain := range []string{"d0.example", "d1.example", "d2.example"} {
		if w.IntN(2) == 0 {
			list = append(list, domain)
		}
	}
	if w.IntN(30) == 0 {
		list = append(list, w.domain())
	}
	return list
}

// breakGlass returns a few addresses in the given domains, and sometimes an invalid address.
func (w *generator) breakGlass(domains ...string) (list []string) {
	for range max(0, w.IntN(4)-1) {
		if len(domains) > 0 {
			list = append(list, w.name("glass", 3)+"@"+domains[w.IntN(len(domains))])
		}
	}
	if w.IntN(15) == 0 {
		list = append(list, w.name("glass", 2))
	}
	return list
}

func (w *generator) connectionSettings() directory.ConnectionSettings {
	s := directory.ConnectionSettings{
		AuthMethod: directory.AuthBasic, MaxAge: int64(w.IntN(2)) * 60, JustInTime: w.IntN(2) == 0,
	}
	if w.IntN(3) == 0 {
		s.AuthMethod = directory.AuthPrivateKey
		s.Scopes = []string{"groups"}
		s.Prompt = "login"
	}
	return s
}

func (w *generator) secret() seal.Sealed {
	if w.IntN(3) == 0 {
		return nil
	}
	return seal.Sealed(w.name("sealed", 9))
}

// secretExpires returns one of only three times, so that updates often leave the expiry unchanged.
func (w *generator) secretExpires() directory.Time { return testEpoch * directory.Time(w.IntN(3)) / 2 }

func (w *generator) putConnectionRequest(org directory.OrganizationID) *command.PutConnectionRequest {
	p := &command.PutConnectionRequest{
		ID: w.request(), Connection: directory.ConnectionID(w.name(string(org)+"-connection", 3)),
	}
	p.Issuer, p.ClientID, p.ClientSecret = w.name("https://idp", 2), w.name("client", 9), w.secret()
	p.SecretExpires, p.ConnectionSettings = w.secretExpires(), w.connectionSettings()
	p.Domains = w.domains()
	p.BreakGlass, p.Phone.MayChange = w.breakGlass(p.Domains...), w.IntN(2) == 0
	if o, ok := w.view.Organization(org); ok {
		if old, ok := o.ConnectionRequest(p.ID); ok && w.IntN(10) > 0 {
			p.ExpectVersion, p.Connection = old.Version, old.Connection
		}
		if c, ok := o.Connection(p.Connection); ok && w.IntN(3) > 0 { // the same client, perhaps with another method
			p.Issuer, p.ClientID = c.Issuer, c.ClientID
		}
	}
	switch w.IntN(20) {
	case 0:
		p.ExpectVersion = 3
	case 1:
		p.Connection = "org0-connection0"
	case 2:
		p.AuthMethod = "none"
	}
	return p
}

// stepConnectionRequest returns a command whose state transition is usually valid.
func (w *generator) stepConnectionRequest(org directory.OrganizationID) *command.StepConnectionRequest {
	p := &command.StepConnectionRequest{
		ID: w.request(), To: directory.ConnectionRequestState(w.IntN(7)), Note: w.name("note ", 3),
	}
	o, ok := w.view.Organization(org)
	if !ok {
		return p
	}
	for request := range o.ConnectionRequests() {
		if _, ok := o.ConnectionRequest(p.ID); ok && w.IntN(3) > 0 {
			continue
		}
		p.ID, p.ExpectVersion = request.ID, w.expectedVersion(request.Version)
		if w.IntN(5) == 0 {
			continue
		}
		for to := directory.ConnectionRequestDraft; to <= directory.ConnectionRequestDisabled; to++ {
			if request.State.CanTransitionTo(to) {
				p.To = to // the last allowed state moves the request forward
			}
		}
	}
	return p
}

// checkDomain returns a command that usually names an existing domain claim and its challenge.
func (w *generator) checkDomain(org directory.OrganizationID) *command.CheckDomain {
	p := &command.CheckDomain{Name: w.domain(), Challenge: "challenge0", Found: w.IntN(3) > 0}
	if o, ok := w.view.Organization(org); ok {
		for domain := range o.Domains() {
			if w.IntN(2) == 0 {
				p.Name, p.Challenge = domain.Name, domain.Challenge
			}
		}
	}
	return p
}

func (w *generator) putSigningKey() *command.PutSigningKey {
	p := &command.PutSigningKey{
		ID: w.name("key", 9), Use: directory.KeyIDToken, Private: seal.Sealed("private"), Public: w.name("public", 9),
	}
	if w.IntN(3) == 0 {
		p.Use = directory.KeyUses()[w.IntN(len(directory.KeyUses()))]
	}
	if keys := w.view.SigningKeys(p.Use); len(keys) > 0 && w.IntN(8) > 0 {
		p.Expect = keys[len(keys)-1].ID
	}
	if w.IntN(20) == 0 {
		p.Use = "other"
	}
	return p
}
