package cli

import (
	"github.com/spf13/cobra"

	"domicile/internal/api"
)

func newQuietCommand() *cobra.Command {
	t, do := new(target), api.Do
	end := newActionCommand(t, "end", do.EndQuiet, "", "The region now sends emails, webhooks and logout requests.")
	end.Long = "Confirms that this restored region is the production region. Queued emails and logout requests are sent, or\ndiscarded if you pass --drop. Webhooks receive snapshot.needed, and then every event since the backup.\nNever run this command during a restore drill."
	return newCommandGroup("quiet",
		"Manage quiet mode, in which a restored region sends no emails, webhooks or logout requests", t,
		newShowCommand(resource[api.Quiet]{target: t}, "show", do.GetQuiet,
			"Show whether the region is in quiet mode, and what is queued"), end)
}
