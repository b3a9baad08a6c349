package directory

import (
	"errors"
	"testing"
)

func TestJoinErrors(t *testing.T) {
	name := Errorf(KindInvalid, "name", "name is required")
	slug := Errorf(KindConflict, "slug", "acme is taken")
	internalErr := errors.New("the connection is lost")
	if err := JoinErrors(nil, nil); err != nil {
		t.Errorf("JoinErrors(nil, nil) = %v", err)
	}
	if err := JoinErrors(name, internalErr); !errors.Is(err, internalErr) {
		t.Errorf("the internal error is hidden: %v", err)
	}
	err := JoinErrors(JoinErrors(name, slug), Errorf(KindInvalid, "root", "root is no address"))
	e, ok := errors.AsType[*Error](err)
	if !ok || e.Field != "name" || len(e.Others) != 2 || e.Others[0].Field != "slug" || e.Others[1].Field != "root" ||
		len(name.Others) != 0 {
		t.Errorf("three joined errors = %+v", e)
	}
}

func TestWithoutValues_redactsDetail(t *testing.T) {
	const want = `the slug "…" of … is taken`
	got := Errorf(KindConflict, "slug", "the slug %q of %s is taken", "acme", "ann@acme.example").WithoutValues()
	if got.Detail != want || got.Message().String() != want {
		t.Errorf("got %q with the message %q, want %q", got.Detail, got.Message(), want)
	}
}

func TestIsRootAddressConflict_recognizesRowsOfOlderReleases(t *testing.T) {
	const old = "this is the root user's address; to give it to a person, the root user first changes it at /account/keys, or the operator with domicile org update --root-email"
	for detail, want := range map[string]bool{RootAddressReserved: true, old: true, "the user name is taken": false} {
		if row := (SyncRow{Detail: detail}); row.IsRootAddressConflict() != want {
			t.Errorf("%q is recognized: %t", detail, !want)
		}
	}
}
