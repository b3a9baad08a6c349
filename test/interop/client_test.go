package interop

import (
	"encoding/json"
	"io"
	"net/http"
	"testing"

	"domicile/oidc/oidctest"
)

// URLs of the application. Nothing listens on them.
const (
	callbackURI   = "http://127.0.0.1:9/callback"
	postLogoutURI = "http://127.0.0.1:9/bye"
)

// An application is an OpenID Connect client that the operator has registered.
type application struct {
	ID     string `json:"id"`
	Secret string `json:"client_secret"`
}

func newApplication(t *testing.T, name string) application {
	t.Helper()
	var created application
	fields := map[string]any{
		"name": name, "redirect_uris": []string{callbackURI}, "post_logout_redirect_uris": []string{postLogoutURI},
	}
	if err := us.CallAdmin(t.Context(), us.Nodes[2], http.MethodPost, "/applications", fields, &created); err != nil {
		t.Fatal(err)
	}
	return created
}

// signInResult is the data that an application receives about a user.
type signInResult struct {
	Claims   map[string]any `json:"claims"`
	Userinfo map[string]any `json:"userinfo"`
	Logout   string         `json:"logout"` // URL that signs the user out
}

// signIn signs a user in with an off-the-shelf Node.js client library. The parameters are added to the authorization
// request.
func (a application) signIn(t *testing.T, u *browserUser, parameters map[string]string) (got signInResult) {
	t.Helper()
	client := startNodeScript(t, "client.mjs", map[string]any{
		"issuer": us.Nodes[0].URL + "/oidc", "id": a.ID, "secret": a.Secret, "redirect": callbackURI, "bye": postLogoutURI,
		"parameters": parameters,
	})
	u.stopAt = callbackURI
	end := u.browse(t, client.readLine(t))
	if _, err := io.WriteString(client.in, end.url.String()+"\n"); err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal([]byte(client.readLine(t)), &got); err != nil {
		t.Fatal(err)
	}
	return got
}

// An off-the-shelf client signs a user in through the region's OpenID provider, using discovery, PKCE, the key set and
// userinfo.
func TestThirdPartyClient_signsUserIn(t *testing.T) {
	idp, err := oidctest.New(oidctest.Config{
		Users: []oidctest.User{
			{Subject: "sub-ada", Email: "ada@acme.example", EmailVerified: true, Name: "ada", Password: "verysecure"},
		},
		Clients: []oidctest.Client{{ID: "acme", Secret: secret}},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(idp.Close)
	tenant := newTenant(t, "stock", "ada")
	tenant.createConnection(t, map[string]any{"issuer": idp.Issuer(), "client_id": "acme", "client_secret": secret})
	got := newApplication(t, "stock").signIn(t, newBrowserUser("ada"), nil)
	organization, _ := got.Claims["organization"].(map[string]any)
	sessionID, _ := got.Claims["sid"].(string)
	if organization["slug"] != "stock" || got.Userinfo["email"] != "ada@acme.example" || sessionID == "" {
		t.Errorf("claims %v, userinfo %v", got.Claims, got.Userinfo)
	}
}
