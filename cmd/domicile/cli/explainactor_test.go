package cli

import (
	"slices"
	"testing"

	"domicile/internal/api"
)

func TestFormatReasons_namesActors(t *testing.T) {
	got := formatReasons([]api.Reason{
		{Role: "owner", Actor: "user:1", ActorName: "Ada Byron"},
		{Role: "owner", Actor: "key:2", ActorName: "Terraform"},
		{Role: "owner", Actor: "operator"},
	})
	want := []string{"owner assigned manually by Ada Byron", `owner assigned manually by key "Terraform"`, "owner assigned manually by operator"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
