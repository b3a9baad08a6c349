package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"domicile/internal/api"
	"domicile/internal/seal"
)

// NewKeyringCommand returns pki rotate-keyring, whose last steps ask the region.
func NewKeyringCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "rotate-keyring",
		Short: "Add a key to a keyring file, make it the active one, and retire the old one",
		Long: "Rotates the keys of a region in steps, so that no node meets a key that it lacks. First run it without\n" +
			"--activate: the new key is added and the old one stays active; give the file to every node, which loads it\n" +
			"without a restart. Then run it with --activate KEY and distribute the file again. --reseal, --status and --remove ask the region.",
		Args: Arguments(cobra.NoArgs),
	}
	t, f := new(target), cmd.Flags()
	t.flags(cmd)
	file := f.String("file", "keyring.json", "keyring file")
	activate := f.String("activate", "", "id of the key to seal with from now on")
	reseal := f.Bool("reseal", false, "have the region seal its stored secrets with the active key")
	status := f.Bool("status", false, "show which nodes have each key, and what is left under it")
	remove := f.String("remove", "", "id of a key to remove from the file, if nothing is left under it")
	cmd.MarkFlagsMutuallyExclusive("activate", "reseal", "status", "remove")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		switch {
		case *reseal:
			return t.showKeyring(cmd, api.Do.Reseal)
		case *status:
			return t.showKeyring(cmd, api.Do.GetKeyring)
		}
		ring, err := seal.LoadKeyring(*file)
		if err != nil {
			return err
		}
		var said string
		switch {
		case f.Changed("remove"):
			said = "removed key " + *remove
			ring, err = t.withoutKey(cmd, ring, *remove)
		case *activate != "":
			said = "key " + *activate + " is active"
			ring, err = ring.Activate(*activate)
		default:
			next := ring.Rotate()
			said = fmt.Sprintf("added key %s; %s stays active", next.ActiveID(), ring.ActiveID())
			ring, err = next.Activate(ring.ActiveID())
		}
		if err == nil {
			err = WriteBytes(cmd.Context(), *file, ring.Encode())
		}
		if err != nil {
			return err
		}
		return t.Done(cmd.OutOrStdout(), "%s", said)
	}
	return cmd
}

func (t *target) showKeyring(cmd *cobra.Command, o api.Operation[api.None, api.Keyring]) error {
	ring, err := call(t, cmd, o, nil, nil)
	if err != nil {
		return err
	}
	shown := table{headers: []string{"KEY", "ACTIVE ON", "SECRETS", "BACKUPS", "STATE", "LOADED ON"}}
	for _, key := range ring.Keys {
		state := "needed"
		if key.Unused {
			state = "nothing is left under it"
		}
		shown.rows = append(shown.rows, []string{
			key.ID, orDash(strings.Join(key.Active, ", ")), fmt.Sprint(key.Secrets), fmt.Sprint(key.Backups), state, orDash(strings.Join(key.Loaded, ", ")),
		})
	}
	for _, failed := range ring.Errors {
		cmd.PrintErrf("%s keeps its previous key ring: %s\n", visible(failed.Node), visible(failed.Error))
	}
	if len(ring.Unknown) > 0 {
		cmd.PrintErrf("Any key may still be needed by: %s\n", visible(strings.Join(ring.Unknown, ", ")))
	}
	return t.print(cmd.OutOrStdout(), ring, shown)
}

// withoutKey removes a key that the region knows, and no longer needs.
func (t *target) withoutKey(cmd *cobra.Command, ring *seal.Keyring, id string) (*seal.Keyring, error) {
	next, err := ring.Without(id)
	if err != nil {
		return nil, err
	}
	used, err := call(t, cmd, api.Do.GetKeyring, nil, nil)
	if err == nil && !slices.ContainsFunc(used.Keys, func(key api.SealingKey) bool { return key.ID == id && key.Unused }) {
		err = fmt.Errorf("key %s is still needed, or is not of this region: see --status", id)
	}
	return next, err
}
