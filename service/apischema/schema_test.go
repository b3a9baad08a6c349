package apischema_test

import (
	"errors"
	"net/url"
	"strings"
	"testing"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/service/apischema"
)

// The schema must catch invalid values before they are unmarshaled, because unmarshaling errors do not name the field.
func TestDecode_reportsNameOfInvalidField(t *testing.T) {
	schema := apischema.RequestSchema[api.NewConnection]()
	for text, field := range map[string]string{
		`{"issuer":"x","client_id":"x","max_age":1.0}`:                  "max_age",
		`{"issuer":"x","client_id":"x","max_age":1e2}`:                  "max_age",
		`{"issuer":"x","client_id":"x","max_age":-1}`:                   "max_age",
		`{"issuer":"x","client_id":"x","max_age":1e999}`:                "max_age",
		`{"issuer":"x","client_id":"x","client_secret":"[redacted]"}`:   "client_secret",
		`{"issuer":"x","client_id":"x","domains":["a.example",null]}`:   "domains[1]",
		`{"issuer":"x","client_id":"x","max_age":60,"client_secret":1}`: "client_secret",
	} {
		err := schema.Decode([]byte(text), new(api.NewConnection))
		if dirErr, ok := errors.AsType[*directory.Error](err); !ok || dirErr.Kind != directory.KindInvalid ||
			dirErr.Field != field {
			t.Errorf("%s: %v", text, err)
		}
	}
	long := `{"email":"` + strings.Repeat("é", 128) + `"}` // 128 characters
	if err := apischema.RequestSchema[api.SetupMail]().Decode([]byte(long), new(api.SetupMail)); err == nil ||
		!strings.Contains(err.Error(), "email must be at most 254 bytes") {
		t.Errorf("256 bytes: %v", err)
	}
	var decoded api.NewConnection
	if err := schema.Decode([]byte(`{"issuer":"x","client_id":"x","max_age":60}`), &decoded); err != nil ||
		decoded.MaxAge != 60 {
		t.Errorf("decoded %+v: %v", decoded, err)
	}
}

// All validation errors are reported together, in document order and up to a limit. Each error names its field.
func TestDecode_reportsAllErrors(t *testing.T) {
	schema := apischema.RequestSchema[api.NewConnection]()
	for text, fields := range map[string]string{
		`{"client_id":7,"max_age":-1,"prompt":"now","issuer":{"of":["x",{}]},"domains":[1,"a.example",true]}`: "client_id max_age prompt issuer domains[0] domains[2]",
		`{"nonsense":[1,{"a":2}],"max_age":-1,"max_age":60}`:                                                  "nonsense max_age max_age",
		`{"scopes":["a b c d e f g h i j k l m n o p q r s t u",1],"issuer":"x","client_id":["x"]}`:           "scopes[1] scopes client_id",
		`[1,[2]]`: "",
	} {
		err := schema.Decode([]byte(text), new(api.NewConnection))
		dirErr, ok := errors.AsType[*directory.Error](err)
		if !ok {
			t.Errorf("%s: %v", text, err)
			continue
		}
		reported := []string{dirErr.Field}
		for _, other := range dirErr.Others {
			reported = append(reported, other.Field)
		}
		if got := strings.Join(reported, " "); got != fields {
			t.Errorf("%s: errors for %s, want %s", text, got, fields)
		}
	}
	err := schema.Decode([]byte(`{"domains":[`+strings.Repeat(`1,`, 90)+`1]}`), new(api.NewConnection))
	if dirErr, ok := errors.AsType[*directory.Error](err); !ok || len(dirErr.Others) != 19 {
		t.Errorf("91 invalid items: %v", err)
	}
	for _, text := range []string{`{"client_id":7,"max_age":`, `{"client_id":7,}`, `{"issuer":{"a":[}}`} {
		err := schema.Decode([]byte(text), new(api.NewConnection))
		if dirErr, ok := errors.AsType[*directory.Error](err); !ok || dirErr.Field != "" || len(dirErr.Others) != 0 ||
			!strings.Contains(dirErr.Detail, "contains invalid JSON") {
			t.Errorf("%s: %v", text, err)
		}
	}
}

func TestExpiry_isRejectedIfNoResponseCouldEncodeIt(t *testing.T) {
	for at, isValid := range map[string]bool{
		"9999-12-31T23:59:59Z": true, "9999-12-30": true,
		"9999-12-31T23:59:59-05:00": false, "9999-12-31": false, "0000-01-01T00:00:00+05:00": false,
	} {
		_, tokenErr := apischema.ReadForm[api.NewScimToken](url.Values{"name": {"x"}, "expires_at": {at}})
		_, secretErr := apischema.ReadForm[api.NewScimSecret](url.Values{"secret_expires_at": {at}})
		for _, err := range []error{tokenErr, secretErr} {
			if (err == nil) != isValid || !isValid && directory.KindOf(err) != directory.KindInvalid {
				t.Errorf("%s: %v", at, err)
			}
		}
	}
}
