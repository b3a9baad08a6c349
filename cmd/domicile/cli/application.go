package cli

import (
	"github.com/spf13/cobra"

	"domicile/internal/api"
)

func newAppCommand() *cobra.Command {
	t, do := new(target), api.Do
	n := resource[api.CreatedApplication]{
		target: t, columns: "NAME name, REDIRECT URIS redirect_uris, PUBLIC public, ROTATING rotating, CREATED created_at, CLIENT ID id",
		emptyText: "No applications.", firstRows: "client id, client secret, issuer",
	}
	rotate := newShowCommand(n, "rotate-secret", do.RotateApplicationSecret, "Give an application a new secret, this once")
	rotate.Long = "Gives an application a new secret. The secret before stays good, so that the application can be given the new one\n" +
		"without a pause; rotate-secret --finish then refuses it."
	finish, run := rotate.Flags().Bool("finish", false, "refuse the secret before"), rotate.RunE
	rotate.RunE = func(cmd *cobra.Command, args []string) error {
		if *finish {
			return n.show(cmd, do.FinishApplicationRotation.Spec, args, nil)
		}
		return run(cmd, args)
	}
	return newCommandGroup("app", "Your own applications, which ask who is signed in", t,
		newShowCommand(n, "create", do.CreateApplication, "Register an application and show its secret, this once",
			"domicile app create --name Billing --redirect-uri https://billing.example.com/callback"),
		newListCommand(n, "list", do.ListApplications, "List the region's applications"),
		newShowCommand(n, "get", do.GetApplication, "Show an application"),
		newShowCommand(n, "update", do.UpdateApplication, "Change an application; what no flag names stays",
			"domicile app update CLIENT-ID --backchannel-logout-uri https://billing.example.com/logout"),
		newActionCommand(t, "delete", do.DeleteApplication, "", "Application %s is deleted."), rotate)
}
