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
