package cli

import (
	"github.com/spf13/cobra"

	"domicile/internal/api"
)

func newQuietCommand() *cobra.Command {
	t, do := new(target), api.Do
	end := newActionCommand(t, "end", do.EndQuiet, "", "The region sends mails, webhooks and logouts.")
	end.Long = "Says that this restored region is the real one. Mails and logouts that waited are sent, or with --drop forgotten;\n" +
		"webhooks get every event since the backup. Never run it against a drill."
	return newCommandGroup("quiet", "Whether a restored region sends mails, webhooks and logouts", t,
		newShowCommand(resource[api.Quiet]{target: t}, "show", do.GetQuiet, "Tell whether the region is quiet, and what waits"), end)
}
