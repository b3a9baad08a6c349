package cli

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"domicile/internal/api"
	"domicile/internal/textfile"
)

func newSchemaCommand() *cobra.Command {
	t, do := new(target), api.Do
	res := resource[api.ExtensionSchema]{
		target: t, columns: "ID id, NAME name, RESOURCE resource, ATTRIBUTES attributes", emptyText: "No extension schemas.",
	}
	return newCommandGroup("schema", "Manage an organization's SCIM extension schemas", t,
		newSchemaPutCommand(t), newListCommand(res, "list", do.ListSchemas, ""), newSchemaGetCommand(t),
		newActionCommand(t, "delete", do.DeleteSchema, "", "Deleted schema %s."))
}

func newSchemaPutCommand(t *target) *cobra.Command {
	var resource string
	cmd := &cobra.Command{
		Use:   "put ORGANIZATION FILE",
		Short: "Create an extension schema or add attributes to one",
		Args:  ValidateArgs(cobra.ExactArgs(2)),
		Long:  "Reads a schema in the format of RFC 7643 section 7 from a file, or from standard input if FILE is -. You can add\nattributes to an existing schema. You cannot remove attributes, because users or groups may have values for them.",
		RunE: func(cmd *cobra.Command, args []string) error {
			document, err := readJSONObject(args[1], cmd.InOrStdin())
			if err != nil {
				return err
			}
			if cmd.Flags().Changed("resource") {
				document["resource"] = resource
			}
			urn, _ := document["id"].(string)
			if urn == "" {
				return fmt.Errorf("%s has no id field", args[1])
			}
			return t.runOperationAndReport(cmd, api.Do.PutSchema.Spec, []string{args[0], urn}, document,
				"Saved schema %s.", urn)
		},
	}
	cmd.Flags().StringVar(&resource, "resource", "",
		"resource type that the schema extends (User or Group); used if the file does not specify one")
	return cmd
}

// readJSONObject reads a JSON object from a file, or from standard input for "-".
func readJSONObject(file string, stdin io.Reader) (map[string]any, error) {
	raw, err := textfile.ReadFileOrStdin(file, stdin)
	if err != nil {
		return nil, err // err already includes the file name
	}
	if err := textfile.CheckJSON(raw); err != nil {
		return nil, fmt.Errorf("%s %w", file, err)
	}
	var document map[string]any
	decoder := json.NewDecoder(bytes.NewReader(raw))
	decoder.UseNumber()
	if err := decoder.Decode(&document); err != nil || document == nil {
		return nil, fmt.Errorf("%s must contain a JSON object: { … }", file)
	}
	return document, nil
}

func newSchemaGetCommand(t *target) *cobra.Command {
	return newOperationCommand("get", api.Do.GetSchema.Spec, "Show an extension schema as JSON",
		func(cmd *cobra.Command, args []string, _ any) error {
			var document json.RawMessage
			if err := t.runOperation(cmd, api.Do.GetSchema.Spec, args, nil, &document); err != nil {
				return err
			}
			return printJSON(cmd.OutOrStdout(), document)
		})
}
