package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"domicile/cmd/domicile/bundle"
	"domicile/internal/api"
	"domicile/internal/seal"
)

// NewKeyringCommand returns the "pki rotate-keyring" command. It is in this package because the last steps of a
// rotation call the region's API.
func NewKeyringCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "rotate-keyring",
		Short: "Add a key to a keyring file, activate it, and retire the old key",
		Long:  "Rotates a region's encryption keys in steps, so that every node has the new key before it is used:\n\n  1. Run this command without --activate to add a new key. The old key stays active.\n  2. Copy the keyring file to every node. Nodes load the file without a restart.\n  3. Run this command with --activate KEY, and copy the file to every node again.\n\nThe --reseal, --status and --remove flags require a running region.",
		Args:  ValidateArgs(cobra.NoArgs),
	}
	t, f := new(target), cmd.Flags()
	t.addFlags(cmd)
	file := f.String("file", "keyring.json", "keyring file")
	activate := f.String("activate", "", "ID of the key to use for encryption from now on")
	reseal := f.Bool("reseal", false, "re-encrypt the region's stored secrets with the active key")
	status := f.Bool("status", false, "for each key, show the nodes that have it and the data that depends on it")
	remove := f.String("remove", "",
		"ID of the key to remove from the file; fails if any data is still encrypted with that key")
	cmd.MarkFlagsMutuallyExclusive("activate", "reseal", "status", "remove")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		switch {
		case *reseal:
			return t.printKeyringStatus(cmd, api.Do.Reseal)
		case *status:
			return t.printKeyringStatus(cmd, api.Do.GetKeyring)
		}
		dir := bundle.DirOfKeyring(*file)
		err := ChangeKeys(cmd, &t.Output, dir, func() (result string, err error) {
			ring, err := seal.LoadKeyring(*file)
			if err != nil {
				return "", err
			}
			switch {
			case f.Changed("remove"):
				result = "removed key " + *remove
				ring, err = t.removeUnusedKey(cmd, ring, *remove)
			case *activate != "":
				result = "key " + *activate + " is active"
				ring, err = ring.WithActiveKey(*activate)
			default:
				next := ring.WithNewActiveKey()
				result = fmt.Sprintf("added key %s; %s stays active", next.ActiveID(), ring.ActiveID())
				ring, err = next.WithActiveKey(ring.ActiveID())
			}
			if err != nil {
				return "", err
			}
			return result, WriteBytes(cmd.Context(), *file, ring.Encode())
		})
		if err == nil && dir == "" {
			cmd.PrintErrf("note: no recovery file was updated, so store %s in your vault\n", *file)
		}
		return err
	}
	return cmd
}

// ChangeKeys calls change, which changes keys in dir, and prints its result. If dir comes from 'domicile init',
// ChangeKeys also updates the recovery file, and tells the operator to store it again.
func ChangeKeys(cmd *cobra.Command, out *Output, dir string, change func() (result string, err error)) error {
	var result string
	reminder, err := bundle.Update(dir, func() (err error) {
		result, err = change()
		return err
	})
	switch {
	case err != nil:
		return err
	case reminder != "":
		return out.PrintLines(cmd.OutOrStdout(), result, reminder)
	}
	return out.PrintResult(cmd.OutOrStdout(), "%s", result)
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
			state = "no longer needed"
		}
		tbl.rows = append(tbl.rows, []string{
			key.ID, orDash(strings.Join(key.Active, ", ")), fmt.Sprint(key.Secrets), fmt.Sprint(key.Backups), state,
			orDash(strings.Join(key.Loaded, ", ")),
		})
	}
	for _, nodeErr := range ring.Errors {
		cmd.PrintErrf("%s is still using its previous keyring: %s\n", sanitize(nodeErr.Node), sanitize(nodeErr.Error))
	}
	if len(ring.Unknown) > 0 {
		cmd.PrintErrf("Do not remove any keys yet, because the following could not be checked: %s\n",
			sanitize(strings.Join(ring.Unknown, ", ")))
	}
	return t.print(cmd.OutOrStdout(), ring, tbl)
}

// removeUnusedKey returns a copy of the keyring without the given key. It fails unless the region confirms that the key is no
// longer needed.
func (t *target) removeUnusedKey(cmd *cobra.Command, ring *seal.Keyring, id string) (*seal.Keyring, error) {
	next, err := ring.WithoutKey(id)
	if err != nil {
		return nil, err
	}
	status, err := callOperation(t, cmd, api.Do.GetKeyring, nil, nil)
	if err == nil && !slices.ContainsFunc(status.Keys, func(key api.SealingKey) bool { return key.ID == id && key.Unused }) {
		err = fmt.Errorf("key %s is still needed or does not belong to this region; run the command with --status for details", id)
	}
	return next, err
}
