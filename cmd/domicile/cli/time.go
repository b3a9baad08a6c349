package cli

import (
	"github.com/spf13/cobra"

	"domicile/internal/api"
)

func newTimeCommand() *cobra.Command {
	t := new(target)
	repair := newActionCommand(t, "repair", api.Do.RepairTime, "", "The region's time now follows the voters' clocks.")
	repair.Long = "Sets the region's time back to the voters' clocks, after clocks that were ahead have been corrected. Sessions and links\nthat were created or used while the region was ahead end. Check first that the clocks are right: the command trusts them."
	return newCommandGroup("time", "Repair the region's time after clocks were ahead", t, repair)
}
