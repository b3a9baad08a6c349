package directory

import (
	"encoding/json"
	"strings"
)

// Person holds the details of a user who is created without SCIM, either manually or by signing in.
type Person struct {
	UserName    string
	ExternalID  string // optional
	DisplayName string // optional
	Email       string
}

// Document returns p as a canonical SCIM document, to be stored in User.Attributes. This allows the user to be managed
// through SCIM later.
func (p Person) Document() string {
	type email struct {
		Value   string `json:"value"`
		Type    string `json:"type"`
		Primary bool   `json:"primary"`
	}
	document := struct {
		Schemas     []string `json:"schemas"`
		ExternalID  string   `json:"externalId,omitempty"`
		UserName    string   `json:"userName"`
		DisplayName string   `json:"displayName,omitempty"`
		Active      bool     `json:"active"`
		Emails      []email  `json:"emails"`
	}{
		[]string{"urn:ietf:params:scim:schemas:core:2.0:User"}, p.ExternalID, p.UserName, p.DisplayName, true,
		[]email{{p.Email, "work", true}},
	}
	var text strings.Builder
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(document) // encoding strings cannot fail
	return strings.TrimSuffix(text.String(), "\n")
}
