package api_test

import (
	"net/http"
	"strings"
	"sync"
	"testing"

	"domicile/test/product/regiontest"
)

const applicationsPath = "/api/v1/applications"

const newApplication = `{"name":"Billing","redirect_uris":["https://billing.example/callback"]}`

// An application can be created, updated and deleted. Its secret is returned only on creation.
func TestApplications_canBeCreatedUpdatedAndDeleted(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	body := `{"name":" Billing ","redirect_uris":["https://billing.example/callback","http://localhost:9000/"],` +
		`"post_logout_redirect_uris":["https://billing.example/"],"backchannel_logout_uri":"https://billing.example/logout"}`
	created := env.MustDo(http.StatusCreated, regiontest.AdminRequest{Method: "POST", Path: applicationsPath, Body: body})
	secret, _ := created["client_secret"].(string)
	id, _ := created["id"].(string)
	if !strings.HasPrefix(secret, "dom_us_app_") || created["name"] != "Billing" ||
		created["issuer"] != "https://us.example.com/oidc" ||
		created["public"] != false || created["rotating"] != false {
		t.Errorf("created application = %v", created)
	}
	got := env.Do(regiontest.AdminRequest{Method: "GET", Path: applicationsPath + "/" + id})
	if got.Status != http.StatusOK || strings.Contains(got.Body, secret) || strings.Contains(got.Body, "secret") {
		t.Errorf("%d %s", got.Status, got.Body)
	}
	list := env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "GET", Path: applicationsPath})
	if all, _ := list["applications"].([]any); len(all) != 1 {
		t.Errorf("listed %v", list)
	}
	changed := env.MustDo(http.StatusOK, regiontest.AdminRequest{
		Method: "PUT", Path: applicationsPath + "/" + id, Body: newApplication,
	})
	if changed["backchannel_logout_uri"] != created["backchannel_logout_uri"] ||
		len(changed["post_logout_redirect_uris"].([]any)) != 1 ||
		len(changed["redirect_uris"].([]any)) != 1 || changed["created_at"] != created["created_at"] {
		t.Errorf("changed %v", changed)
	}
	emptied := env.MustDo(http.StatusOK, regiontest.AdminRequest{
		Method: "PUT", Path: applicationsPath + "/" + id,
		Body: strings.TrimSuffix(newApplication, "}") +
			`,"post_logout_redirect_uris":[],"backchannel_logout_uri":""}`,
	})
	if emptied["backchannel_logout_uri"] != "" || len(emptied["post_logout_redirect_uris"].([]any)) != 0 {
		t.Errorf("emptied %v", emptied)
	}
	if a := env.Do(regiontest.AdminRequest{Method: "DELETE", Path: applicationsPath + "/" + id}); a.Status != http.StatusNoContent {
		t.Errorf("deleted: %d", a.Status)
	}
	for _, a := range []regiontest.AdminRequest{
		{Method: "GET", Path: applicationsPath + "/" + id}, {Method: "DELETE", Path: applicationsPath + "/" + id},
		{Method: "PUT", Path: applicationsPath + "/" + id, Body: newApplication},
		{Method: "POST", Path: applicationsPath + "/" + id + "/rotate-secret"},
		{Method: "POST", Path: applicationsPath + "/" + id + "/finish-rotation"},
		{Method: "GET", Path: applicationsPath + "/" + strings.Repeat("x", 200)},
	} {
		env.WantProblem(a, http.StatusNotFound, "")
	}
	if strings.Contains(env.Logs.String(), secret) {
		t.Error("the secret is in the logs")
	}
}

// A secret is rotated in two steps. A public application has no secret to rotate.
func TestApplications_supportTwoStepSecretRotation(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	created := env.MustDo(http.StatusCreated, regiontest.AdminRequest{Method: "POST", Path: applicationsPath, Body: newApplication})
	path := applicationsPath + "/" + created["id"].(string)
	rotate := regiontest.AdminRequest{Method: "POST", Path: path + "/rotate-secret"}
	finish := regiontest.AdminRequest{Method: "POST", Path: path + "/finish-rotation"}
	rotated := env.MustDo(http.StatusOK, rotate)
	if rotated["client_secret"] == created["client_secret"] || rotated["client_secret"] == "" || rotated["rotating"] != true {
		t.Errorf("rotated %v", rotated)
	}
	env.WantProblem(rotate, http.StatusConflict, "")
	for range 2 { // finishing a rotation is idempotent
		if done := env.MustDo(http.StatusOK, finish); done["rotating"] != false || done["client_secret"] != nil {
			t.Errorf("finished %v", done)
		}
	}
	env.MustDo(http.StatusOK, rotate)

	public := env.MustDo(http.StatusCreated, regiontest.AdminRequest{
		Method: "POST", Path: applicationsPath, Body: strings.Replace(newApplication, "{", `{"public":true,`, 1),
	})
	if public["client_secret"] != nil || public["public"] != true {
		t.Errorf("public %v", public)
	}
	env.WantProblem(regiontest.AdminRequest{
		Method: "POST", Path: applicationsPath + "/" + public["id"].(string) + "/rotate-secret",
	}, http.StatusConflict, "")
}

// Invalid input is rejected with an error that names the field. Requests without a valid token are rejected with 401.
func TestApplications_rejectInvalidRequests(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	with := func(field string) string { return strings.Replace(newApplication, "{", "{"+field+",", 1) }
	uris := func(uri string) string { return `{"name":"B","redirect_uris":["` + uri + `"]}` }
	created := env.MustDo(http.StatusCreated, regiontest.AdminRequest{Method: "POST", Path: applicationsPath, Body: newApplication})
	for name, test := range map[string]struct {
		body   string
		status int
		field  string
	}{
		"no body":      {"", http.StatusUnsupportedMediaType, ""},
		"invalid JSON": {`{"name":`, http.StatusBadRequest, ""},
		"no name":      {`{"redirect_uris":["https://a.example/"]}`, http.StatusBadRequest, "name"},
		"empty name":   {`{"name":" ","redirect_uris":["https://a.example/"]}`, http.StatusBadRequest, "name"},
		"long name": {
			`{"name":"` + strings.Repeat("n", 201) + `","redirect_uris":["https://a.example/"]}`, http.StatusBadRequest, "name",
		},
		"control in name": {`{"name":"a\u0000b","redirect_uris":["https://a.example/"]}`, http.StatusBadRequest, "name"},
		"no redirect":     {`{"name":"B","redirect_uris":[]}`, http.StatusBadRequest, "redirect_uris"},
		"http":            {uris("http://a.example/"), http.StatusBadRequest, "redirect_uris"},
		"fragment":        {uris("https://a.example/#x"), http.StatusBadRequest, "redirect_uris"},
		"user":            {uris("https://u@a.example/"), http.StatusBadRequest, "redirect_uris"},
		"script":          {uris("javascript:alert(1)"), http.StatusBadRequest, "redirect_uris"},
		"duplicate URI":   {uris(`https://a.example/","https://a.example/`), http.StatusBadRequest, "redirect_uris"},
		"too many":        {uris(strings.Repeat(`https://a.example/","`, 100)), http.StatusBadRequest, "redirect_uris"},
		"too long":        {uris("https://a.example/" + strings.Repeat("x", 2000)), http.StatusBadRequest, "redirect_uris[0]"},
		"post-logout": {
			with(`"post_logout_redirect_uris":["http://a.example"]`), http.StatusBadRequest, "post_logout_redirect_uris",
		},
		"back-channel": {
			with(`"backchannel_logout_uri":"ftp://a.example"`), http.StatusBadRequest, "backchannel_logout_uri",
		},
		"unknown field":    {with(`"client_secret":"x"`), http.StatusBadRequest, "client_secret"},
		"wrong field type": {with(`"public":"yes"`), http.StatusBadRequest, "public"},
		"huge":             {with(`"x":"` + strings.Repeat("x", 70_000) + `"`), http.StatusRequestEntityTooLarge, ""},
	} {
		t.Run(name, func(t *testing.T) {
			env.T = t
			contentType := "application/json"
			if test.body == "" {
				contentType = "text/plain"
			}
			env.WantProblem(regiontest.AdminRequest{
				Method: "POST", Path: applicationsPath, Body: test.body, ContentType: contentType,
			}, test.status, test.field)
		})
	}
	env.T = t
	path := applicationsPath + "/" + created["id"].(string)
	// the "public" field is immutable
	env.WantProblem(regiontest.AdminRequest{
		Method: "PUT", Path: path, Body: with(`"public":true`),
	}, http.StatusBadRequest, "public")
	env.WantProblem(regiontest.AdminRequest{Method: "POST", Path: path + "/rotate-secret", Body: `{"client_secret":"mine"}`},
		http.StatusBadRequest, "")
	for _, token := range []string{"-", "Bearer wrong", "Basic eDp5"} {
		for _, a := range []regiontest.AdminRequest{
			{Method: "POST", Path: applicationsPath, Body: newApplication, Token: token},
			{Method: "GET", Path: applicationsPath, Token: token},
			{Method: "GET", Path: path, Token: token},
			{Method: "PUT", Path: path, Body: newApplication, Token: token},
			{Method: "DELETE", Path: path, Token: token},
			{Method: "POST", Path: path + "/rotate-secret", Token: token},
			{Method: "POST", Path: path + "/finish-rotation", Token: token},
		} {
			env.WantProblem(a, http.StatusUnauthorized, "")
		}
	}
}

// If several requests rotate a secret concurrently, exactly one succeeds.
func TestApplications_concurrentRotationSucceedsOnce(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	created := env.MustDo(http.StatusCreated, regiontest.AdminRequest{Method: "POST", Path: applicationsPath, Body: newApplication})
	path := applicationsPath + "/" + created["id"].(string)
	statuses := make([]int, 16)
	var wg sync.WaitGroup
	for i := range statuses {
		wg.Go(func() {
			statuses[i] = env.Do(regiontest.AdminRequest{Method: "POST", Path: path + "/rotate-secret"}).Status
		})
	}
	wg.Wait()
	rotated := 0
	for _, status := range statuses {
		if status == http.StatusOK {
			rotated++
		} else if status != http.StatusConflict {
			t.Errorf("status %d", status)
		}
	}
	if rotated != 1 {
		t.Errorf("rotated %d times", rotated)
	}
}
