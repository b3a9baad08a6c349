package scim_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"domicile/fsm/directory"
	"domicile/scim"
	"domicile/scim/patch"
	"domicile/scim/schema"
)

func TestToError(t *testing.T) {
	secret := errors.New("dial 10.0.0.1: secret")
	for name, c := range map[string]struct {
		err  error
		want scim.Error
	}{
		"schema": {
			schema.NewError(schema.InvalidPath, "x", "no x"), scim.Error{Status: 400, ScimType: "invalidPath", Detail: "no x"},
		},
		"wrapped": {
			fmt.Errorf("outer: %w", schema.NewError(schema.NoTarget, "", "n")),
			scim.Error{Status: 400, ScimType: "noTarget", Detail: "n"},
		},
		"limit": {
			&patch.LimitError{Items: "operations", Limit: 7},
			scim.Error{Status: 413, Detail: "a PATCH request can contain at most 7 operations"},
		},
		"invalid": {
			directory.Errorf(directory.KindInvalid, "f", "d"), scim.Error{Status: 400, ScimType: "invalidValue", Detail: "d"},
		},
		"not found": {directory.Errorf(directory.KindNotFound, "", "d"), scim.Error{Status: 404, Detail: "d"}},
		"conflict": {
			directory.Errorf(directory.KindConflict, "f", "d"), scim.Error{Status: 409, ScimType: "uniqueness", Detail: "d"},
		},
		"forbidden": {directory.Errorf(directory.KindForbidden, "", "d"), scim.Error{Status: 403, Detail: "d"}},
		"too large": {directory.Errorf(directory.KindTooLarge, "", "d"), scim.Error{Status: 413, Detail: "d"}},
		"credential": {
			directory.Errorf(directory.KindUnauthenticated, "", "d"),
			scim.Error{Status: 401, Detail: "d", Challenge: `Bearer realm="SCIM"`},
		},
		"unavailable": {directory.Unavailable(1200*time.Millisecond, secret, "d"), scim.Error{Status: 503, RetryAfter: 2}},
		"stale":       {directory.Errorf(directory.KindStale, "", "d"), scim.Error{Status: 503, RetryAfter: 1}},
		"expired":     {directory.Errorf(directory.KindExpired, "", "d"), scim.Error{Status: 503, RetryAfter: 1}},
		"deadline":    {fmt.Errorf("view: %w", context.DeadlineExceeded), scim.Error{Status: 503, RetryAfter: 1}},
		"internal":    {&directory.Error{Kind: directory.KindInternal, Detail: "secret", Err: secret}, scim.Error{Status: 500}},
		"unknown":     {secret, scim.Error{Status: 500}},
		"SCIM error":  {&scim.Error{Status: 405, Detail: "d"}, scim.Error{Status: 405, Detail: "d"}},
	} {
		t.Run(name, func(t *testing.T) {
			got := *scim.ToError(c.err)
			if c.want.Detail == "" {
				if got.Detail == "" {
					t.Error("the error has no detail")
				}
				got.Detail = ""
			}
			if got != c.want {
				t.Errorf("%+v, want %+v", got, c.want)
			}
			var body struct {
				Schemas                  []string
				Status, ScimType, Detail string
			}
			if err := json.Unmarshal(scim.ToError(c.err).Body(), &body); err != nil {
				t.Fatal(err)
			}
			if body.Status != fmt.Sprint(got.Status) || body.Detail == "" || body.ScimType != got.ScimType ||
				body.Schemas[0] != scim.ErrorURN {
				t.Errorf("the body is %+v", body)
			}
			if strings.Contains(body.Detail, "secret") {
				t.Error("the body reveals internal details")
			}
		})
	}
}
