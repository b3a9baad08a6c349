package cli

import (
	"encoding/base64"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"domicile/internal/api"
	"domicile/internal/ui"
)

func newBrandCommand() *cobra.Command {
	t, do := new(target), api.Do
	res := resource[api.Brand]{target: t, firstRows: "name, logo", extraRows: logoRow}
	return newCommandGroup("brand", "Manage the name, logo and color used in an organization's pages and emails", t,
		newShowCommand(res, "get", do.GetBrand, "Show an organization's brand"),
		newBrandSetCommand(res),
		newActionCommand(t, "delete", do.DeleteBrand, "Delete an organization's brand, including its logo",
			"Organization %s now uses the region's brand."))
}

// logoRow returns a table row with the format and size of the logo. The image itself appears only in JSON output.
func logoRow(b *api.Brand) [][]string {
	format, encoded, ok := strings.Cut(strings.TrimPrefix(b.Logo, "data:"), ";base64,")
	if !ok {
		return [][]string{{"logo", "-"}}
	}
	summary := fmt.Sprintf("%s, %d bytes", format, base64.RawStdEncoding.DecodedLen(len(strings.TrimRight(encoded, "="))))
	if format == "image/svg+xml" {
		summary += "; not shown in emails, which require PNG or JPEG"
	}
	return [][]string{{"logo", summary}}
}

func newBrandSetCommand(res resource[api.Brand]) *cobra.Command {
	o := api.Do.UpdateBrand.Spec
	cmd := &cobra.Command{
		Use:     usageLine("set", o),
		Short:   `Update an organization's brand; pass an empty value to clear a field`,
		Args:    ValidateArgs(cobra.ExactArgs(1)),
		Example: `domicile brand set acme --name "Harbour Cloud" --logo harbour.png --color 7a1fa2`,
	}
	fields := addFieldFlags(cmd, o.In)
	logo := cmd.Flags().String("logo", "", "PNG, JPEG or SVG `file` of up to 256 KiB, or - for standard input")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		body, err := fields.buildBody(cmd)
		if err == nil && cmd.Flags().Changed("logo") {
			body["logo"], err = readLogo(*logo, cmd.InOrStdin())
		}
		switch {
		case err != nil:
			return err
		case len(body) == 0:
			return UsageErrorf("nothing to update; specify at least one flag (see '%s --help')", cmd.CommandPath())
		}
		return res.runAndPrint(cmd, o, args, body)
	}
	return cmd
}

// readLogo returns the contents of a logo file in base64, as the API expects. If the file is too large, it reads just
// past the size limit, which is enough for the API to reject the logo.
func readLogo(path string, stdin io.Reader) (string, error) {
	switch {
	case path == "":
		return "", nil
	case strings.Contains(path, "://"):
		return "", UsageErrorf("--logo must be a file, not a URL; download the image first")
	}
	file, err := openFileOrStdin(path, stdin)
	if err != nil {
		return "", err
	}
	defer file.Close()
	content, err := io.ReadAll(io.LimitReader(file, ui.MaxLogo+1))
	if err == nil && len(content) == 0 {
		err = fmt.Errorf("logo file %s is empty", path)
	}
	return base64.StdEncoding.EncodeToString(content), err
}
