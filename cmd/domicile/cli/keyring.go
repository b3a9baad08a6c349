package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"domicile/internal/api"
	"domicile/internal/seal"
)

// NewKeyringCommand returns the "pki rotate-keyring" command. It is in this package because the last steps of a
// rotation call the region's API.
func NewKeyringCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "rotate-keyring",
		Short: "Add a key to a keyring file, make it the active one, and retire the old one",
		Long: "Rotates the keys of a region in steps, so that no node meets a key that it lacks. First run it without\n" +
			"--activate: the new key is added and the old one stays active; give the file to every node, which loads it\n" +
			"without a restart. Then run it with --activate KEY and distribute the file again. --reseal, --status and --remove ask the region.",
		Args: ValidateArgs(cobra.NoArgs),
	}
	t, f := new(target), cmd.Flags()
	t.addFlags(cmd)
	file := f.String("file", "keyring.json", "keyring file")
	activate := f.String("activate", "", "id of the key to seal with from now on")
	reseal := f.Bool("reseal", false, "have the region seal its stored secrets with the active key")
	status := f.Bool("status", false, "show which nodes have each key, and what is left under it")
	remove := f.String("remove", "", "id of a key to remove from the file, if nothing is left under it")
	cmd.MarkFlagsMutuallyExclusive("activate", "reseal", "status", "remove")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		switch {
		case *reseal:
			return t.printKeyringStatus(cmd, api.Do.Reseal)
		case *status:
			return t.printKeyringStatus(cmd, api.Do.GetKeyring)
		}
		ring, err := seal.LoadKeyring(*file)
		if err != nil {
			return err
		}
		var result string
		switch {
		case f.Changed("remove"):
			result = "removed key " + *remove
			ring, err = t.removeKey(cmd, ring, *remove)
		case *activate != "":
			result = "key " + *activate + " is active"
			ring, err = ring.Activate(*activate)
		default:
			next := ring.Rotate()
			result = fmt.Sprintf("added key %s; %s stays active", next.ActiveID(), ring.ActiveID())
			ring, err = next.Activate(ring.ActiveID())
		}
		if err == nil {
			err = WriteBytes(cmd.Context(), *file, ring.Encode())
		}
		if err != nil {
			return err
		}
		return t.PrintResult(cmd.OutOrStdout(), "%s", result)
	}
	return cmd
}

func (t *target) printKeyringStatus(cmd *cobra.Command, o api.Operation[api.None, api.Keyring]) error {
	ring, err := callOperation(t, cmd, o, nil, nil)
	if err != nil {
		return err
	}
	tbl := table{headers: []string{"KEY", "ACTIVE ON", "SECRETS", "BACKUPS", "STATE", "LOADED ON"}}
	for _, key := range ring.Keys {
		state := "needed"
		if key.Unused {
			state = "nothing is left under it"
		}
		tbl.rows = append(tbl.rows, []string{
			key.ID, orDash(strings.Join(key.Active, ", ")), fmt.Sprint(key.Secrets), fmt.Sprint(key.Backups), state, orDash(strings.Join(key.Loaded, ", ")),
		})
	}
	for _, nodeErr := range ring.Errors {
		cmd.PrintErrf("%s keeps its previous key ring: %s\n", sanitize(nodeErr.Node), sanitize(nodeErr.Error))
	}
	if len(ring.Unknown) > 0 {
		cmd.PrintErrf("Any key may still be needed by: %s\n", sanitize(strings.Join(ring.Unknown, ", ")))
	}
	return t.print(cmd.OutOrStdout(), ring, tbl)
}

// removeKey returns ring without the given key. It fails unless the region confirms that the key is no longer needed.
func (t *target) removeKey(cmd *cobra.Command, ring *seal.Keyring, id string) (*seal.Keyring, error) {
	next, err := ring.WithoutKey(id)
	if err != nil {
		return nil, err
	}
	status, err := callOperation(t, cmd, api.Do.GetKeyring, nil, nil)
	if err == nil && !slices.ContainsFunc(status.Keys, func(key api.SealingKey) bool { return key.ID == id && key.Unused }) {
		err = fmt.Errorf("key %s is still needed, or is not of this region: see --status", id)
	}
	return next, err
}
