package region

import (
	"fmt"
	"strings"
)

// LargeUserBytes is about the size of a LargeUser.
const LargeUserBytes = 60_000

// LargeUser returns the SCIM document of a user that fills a node's memory quickly.
func LargeUser(n int) map[string]any {
	return map[string]any{
		"schemas":  []string{"urn:ietf:params:scim:schemas:core:2.0:User"},
		"userName": fmt.Sprintf("large-%d@acme.example", n), "title": strings.Repeat("x", LargeUserBytes),
	}
}
