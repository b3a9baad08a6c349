package googletest

import (
	"encoding/base64"
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"domicile/fsm/directory"
	"domicile/internal/google"
	"domicile/internal/seal"
	"domicile/oidc/oidctest"
)

// Config configures a Server. The zero value is valid.
type Config struct {
	Addr string           // loopback address to listen on; defaults to a free port
	Now  func() time.Time // defaults to time.Now
	// OnConsent receives each new refresh token, with the arguments that Grant takes. It may be nil, and must not call the server.
	OnConsent func(refreshToken, client, subject string)
}

// Server is a running stand-in. It is safe for concurrent use.
type Server struct {
	provider  *oidctest.Provider
	now       func() time.Time
	onConsent func(refreshToken, client, subject string)

	mu        sync.Mutex // guards the remaining fields, and everything in the customers
	customers []*Customer
	secrets   map[string]string // by client ID
	consents  map[string]*consent
	access    map[string]*consent
}

// consent is what a refresh token and its access tokens allow.
type consent struct {
	client, subject string
	scopes          []string
	expires         time.Time // zero if the consent lasts
	isRevoked       bool
}

// New starts a stand-in.
func New(cfg Config) (*Server, error) {
	s := &Server{onConsent: cfg.OnConsent, secrets: map[string]string{}, consents: map[string]*consent{}, access: map[string]*consent{}}
	if s.now = cfg.Now; s.now == nil {
		s.now = time.Now
	}
	var err error
	s.provider, err = oidctest.New(oidctest.Config{
		Addr: cfg.Addr, Now: cfg.Now, Issuer: directory.GoogleIssuer, Demo: true, LocalEndpoints: true,
		Wrap: s.route, IssueRefreshToken: s.issueRefreshToken,
	})
	return s, err
}

// URL returns the origin that replaces all of Google's hosts.
func (s *Server) URL() string { return s.provider.URL() }

// Close stops the stand-in.
func (s *Server) Close() { s.provider.Close() }

// SetClient adds or replaces an OAuth client, which may use any redirect URI on loopback unless some are given.
func (s *Server) SetClient(id, secret string, redirectURIs ...string) {
	s.provider.SetClient(oidctest.Client{ID: id, Secret: secret, RedirectURIs: redirectURIs})
	s.mu.Lock()
	defer s.mu.Unlock()
	s.secrets[id] = secret
}

// Grant makes a refresh token valid, as if the given user had consented to all scopes.
func (s *Server) Grant(refreshToken, client, subject string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.consents[refreshToken] = &consent{client: client, subject: subject, scopes: append([]string{"openid", "email"}, google.Scopes...)}
}

func (s *Server) issueRefreshToken(client, subject string, scopes []string) (token string, lifetime time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	granted := &consent{client: client, subject: subject, scopes: scopes}
	if c, _ := s.findUser(subject); c != nil {
		granted.scopes = slices.DeleteFunc(slices.Clone(scopes), func(scope string) bool { return scope == c.DeclinedScope })
		if lifetime = c.ConsentLifetime; lifetime > 0 {
			granted.expires = s.now().Add(lifetime)
		}
	}
	token = "1//" + seal.RandomText(32)
	s.consents[token] = granted
	if s.onConsent != nil {
		s.onConsent(token, client, subject)
	}
	return token, lifetime
}

// findUser also finds a deleted user. The caller must hold mu.
func (s *Server) findUser(id string) (*Customer, *User) {
	for _, c := range s.customers {
		if user := c.users[id]; user != nil {
			return c, user
		}
	}
	return nil, nil
}

func (s *Server) route(signIn http.Handler) http.Handler {
	mux := http.NewServeMux()
	mux.Handle("/", signIn)
	mux.HandleFunc("POST /token", func(w http.ResponseWriter, r *http.Request) {
		if r.PostFormValue("grant_type") == "refresh_token" {
			s.refresh(w, r)
		} else {
			signIn.ServeHTTP(w, r)
		}
	})
	mux.HandleFunc("POST /revoke", s.revoke)
	for _, m := range methods {
		mux.HandleFunc("GET "+google.DirectoryPath+m.Path, func(w http.ResponseWriter, r *http.Request) { s.serveDirectory(w, r, m) })
	}
	return mux
}

func (s *Server) refresh(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	client, granted := r.PostFormValue("client_id"), s.consents[r.PostFormValue("refresh_token")]
	if secret, ok := s.secrets[client]; !ok || secret != r.PostFormValue("client_secret") {
		invalidClient.write(w)
		return
	}
	if granted == nil || granted.client != client || granted.isRevoked {
		invalidGrant.write(w)
		return
	}
	c, user := s.findUser(granted.subject)
	hasExpired := !granted.expires.IsZero() && !s.now().Before(granted.expires)
	switch {
	case user == nil, user.Deleted, user.Suspended, hasExpired:
		invalidGrant.write(w)
	case c.tokenFault.Status != 0:
		c.tokenFault.write(w)
	default:
		c.requests++
		token := "ya29." + seal.RandomText(32)
		s.access[token] = granted
		body := object{"access_token": token, "expires_in": 3599, "token_type": "Bearer", "scope": strings.Join(granted.scopes, " ")}
		if slices.Contains(granted.scopes, "openid") {
			body["id_token"] = newIDToken(granted, user)
		}
		writeJSON(w, http.StatusOK, body)
	}
}

// newIDToken returns the ID token that comes with a new access token. Unlike Google's, it has no valid signature.
func newIDToken(granted *consent, user *User) string {
	claims := object{"iss": directory.GoogleIssuer, "aud": granted.client, "sub": user.ID}
	if slices.Contains(granted.scopes, "email") {
		claims["email"] = user.Email
	}
	payload, _ := json.Marshal(claims) // Strings always encode.
	encode := base64.RawURLEncoding.EncodeToString
	return encode([]byte(`{"alg":"RS256"}`)) + "." + encode(payload) + "." + encode([]byte("unsigned"))
}

func (s *Server) revoke(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	granted := s.consents[r.PostFormValue("token")]
	if granted == nil || granted.isRevoked {
		writeJSON(w, http.StatusBadRequest, object{"error": "invalid_token"})
		return
	}
	granted.isRevoked = true
	writeJSON(w, http.StatusOK, object{})
}

// ExpireAccessTokens ends all access tokens, as the passing of an hour does.
func (s *Server) ExpireAccessTokens() {
	s.mu.Lock()
	defer s.mu.Unlock()
	clear(s.access)
}

type object = map[string]any

func writeJSON(w http.ResponseWriter, status int, body any) {
	w.Header().Set("Content-Type", "application/json; charset=UTF-8")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body) // The client may have gone.
}
