package oidc

import (
	"strings"
	"testing"

	"domicile/fsm/directory"
)

// FuzzReadGroupClaim checks that groups come only with a status that lists them, and that each can be stored.
func FuzzReadGroupClaim(f *testing.F) {
	f.Add(`{"groups":["Sales, IT",7]}`, "groups", ",")
	f.Add(`{"a.b":{"c":"CN=Sales,DC=example"},"a":{"b":[]}}`, "a.b.c", ";")
	f.Add(`{"_claim_names":{"a":"source"},"a":true}`, "a.b", "")
	f.Fuzz(func(t *testing.T, text, name, separator string) {
		claims, err := parseClaims([]byte(text))
		if err != nil {
			return
		}
		var connection directory.Connection
		connection.Groups = directory.GroupClaim{Name: name, Separator: separator}
		list := readGroupClaim(&connection, claims)
		for _, group := range list.groups {
			if !list.status.ListsGroups() || strings.TrimSpace(group.Name) == "" || len(group.Name) > directory.MaxSignInGroupName {
				t.Errorf("status %s with the group %q", list.status, group.Name)
			}
		}
	})
}
