package main

import (
	"crypto/rand"
	"html/template"
	"log"
	"net/http"
	"net/url"
	"strings"
	"sync"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/zitadel/oidc/v3/pkg/client/rp"
)

const cookieSession = "app_session"

// app is the application. It keeps its sessions in memory, which is enough for an example.
type app struct {
	url      string
	secret   []byte // signs cookies
	db       *pgxpool.Pool
	mux      *http.ServeMux
	region   rp.RelyingParty
	sessions sync.Map // maps cookie values to sessions
}

// session holds the tokens of a signed-in browser.
type session struct{ refreshToken, idToken string }

// user is a row of the users table, together with the claims from the region.
type user struct {
	ID     int64
	Claims map[string]any
}

var page = template.Must(template.New("").Parse(`<!doctype html><html lang="en"><title>Example</title>
{{with .User}}<p>User {{.ID}}: {{.Claims.email}}</p>
{{with .Claims}}<p>Organization: {{.organization.name}}</p>
<p>Roles: {{.organization_role}}{{range .organization_roles}}, {{.}}{{end}}</p>
<ul>{{range .teams}}<li>{{.name}}: {{.role}}</li>{{end}}</ul>{{end}}
<form method="post" action="/logout"><button>Sign out</button></form>
{{else}}{{if .Failed}}<p>Sign-in did not succeed.</p>{{end}}<a href="/login">Sign in</a>{{end}}</html>
`))

func (a *app) home(w http.ResponseWriter, r *http.Request) {
	var u *user
	if s, ok := a.sessions.Load(sessionID(r)); ok {
		var err error
		if u, err = a.currentUser(r.Context(), s.(session)); err != nil {
			log.Print(err)
			http.Error(w, "Something went wrong. Please try again.", http.StatusInternalServerError)
			return
		}
	}
	if u == nil {
		a.endSession(w, r)
	}
	_ = page.Execute(w, map[string]any{"User": u, "Failed": r.URL.Query().Has("error")})
}

// handleError redirects to the home page after the region has refused a sign-in.
func handleError(w http.ResponseWriter, r *http.Request, code, _, _ string) {
	http.Redirect(w, r, "/?error="+url.QueryEscape(code), http.StatusSeeOther)
}

// handleFailure redirects to the home page if a callback is stale, or if its code cannot be exchanged for tokens.
func handleFailure(w http.ResponseWriter, r *http.Request, reason, _ string) {
	log.Print(reason)
	handleError(w, r, "failed", "", "")
}

// startSession creates a new session for the browser and redirects to the home page.
func (a *app) startSession(w http.ResponseWriter, r *http.Request, s session) {
	a.sessions.Delete(sessionID(r))
	id := rand.Text()
	a.sessions.Store(id, s)
	http.SetCookie(w, &http.Cookie{
		Name:     cookieSession,
		Value:    id,
		Path:     "/",
		HttpOnly: true,
		SameSite: http.SameSiteLaxMode,
		Secure:   strings.HasPrefix(a.url, "https://"),
	})
	http.Redirect(w, r, "/", http.StatusSeeOther)
}

// endSession deletes the browser's session and returns it.
func (a *app) endSession(w http.ResponseWriter, r *http.Request) session {
	s, ok := a.sessions.LoadAndDelete(sessionID(r))
	if !ok {
		return session{}
	}
	http.SetCookie(w, &http.Cookie{Name: cookieSession, Path: "/", MaxAge: -1})
	return s.(session)
}

func sessionID(r *http.Request) string {
	cookie, err := r.Cookie(cookieSession)
	if err != nil {
		return ""
	}
	return cookie.Value
}
