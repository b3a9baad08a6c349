package cli

import (
	"encoding/hex"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"domicile/admin/importer/importfile"
	"domicile/internal/seal"
	"domicile/text"
)

// importFlags holds the flags of "domicile import".
type importFlags struct {
	importfile.Options
	columns   []string
	tokenFile string
	dryRun    bool
}

func newImportCommand() *cobra.Command {
	t, flags := new(target), new(importFlags)
	cmd := &cobra.Command{
		Use: "import [FILE...]", Short: "Import people, teams, connections and SCIM endpoints from another service", Args: ValidateArgs(cobra.ArbitraryArgs),
		Long: "Reads Keycloak's realm export (a file or its directory), tables as CSV, and saved SCIM lists; - is standard input.\n" +
			"It adds what is missing and mails nobody. Run it again if it was interrupted. The exit status is 1 if a row could not come.",
		Example: "domicile import users.csv --organization acme --dry-run\ndomicile import keycloak-export/\n" +
			"domicile import users.json groups.json --organization acme --scim-path /scim/v2 --scim-token-file acme.token",
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := flags.parse(len(args)); err != nil {
				return err
			}
			c, err := t.client()
			if err != nil {
				return err
			}
			files, err := readImportFiles(args, cmd.InOrStdin())
			if err != nil {
				return err
			}
			plan, err := importfile.Read(files, flags.Options)
			if err != nil {
				return err
			}
			return runImport(cmd, t, c, plan, flags.dryRun)
		},
	}
	t.addFlags(cmd)
	f := cmd.Flags()
	f.BoolVar(&flags.dryRun, "dry-run", false, "only tell what would come, and what would not")
	f.StringVar(&flags.Organization, "organization", "", "slug, id or reference id of the organization of rows that name none")
	f.BoolVar(&flags.CreateOrganizations, "create-organizations", false, "make the organizations that a table names, if they are not there")
	f.StringArrayVar(&flags.columns, "column", nil, "`FIELD=HEADER`: the column that has a field; NAME= skips the field or column of that name")
	f.BoolVar(&flags.TrustEmails, "trust-emails", false, "count addresses as verified although the files mark them as unverified")
	f.BoolVar(&flags.LDAPUsers, "ldap-users", false, "also import the users that Keycloak copied from LDAP or another user storage")
	f.StringVar(&flags.Realm, "realm", "", "the realm to take from an export with several")
	f.StringVar(&flags.SCIM.Path, "scim-path", "", "base path at which identity providers call your SCIM endpoint, such as /scim/v2")
	f.StringVar(&flags.tokenFile, "scim-token-file", "", "file with the organization's SCIM token; only its hash is sent")
	f.StringVar(&flags.SCIM.TokenSHA256, "scim-token-sha256", "", "SHA-256 of the organization's SCIM token, in hex or base64")
	f.BoolVar(&flags.SCIMReferences, "scim-ids-are-yours", false, "the ids in SCIM lists are those of your own tables: make them reference ids too")
	return cmd
}

// parse validates the flags and fills in the import options that are derived from them.
func (f *importFlags) parse(files int) (err error) {
	for _, column := range f.columns {
		if name, header, ok := strings.Cut(column, "="); !ok || f.SetColumn(name, header) != nil {
			return Usagef("--column is FIELD=HEADER, with one of the fields %s", strings.Join(importfile.Fields(), ", "))
		}
	}
	if f.SCIM.Path, err = importfile.ParseSCIMPath(f.SCIM.Path); err != nil {
		return Usagef("--scim-path: %v", err)
	}
	if f.SCIM.TokenSHA256, err = importfile.ParseTokenHash(f.SCIM.TokenSHA256); err != nil {
		return Usagef("--scim-token-sha256: %v", err)
	}
	switch {
	case f.tokenFile != "" && f.SCIM.TokenSHA256 != "":
		return Usagef("give the token or its hash, not both")
	case files == 0 && f.tokenFile+f.SCIM.TokenSHA256+f.SCIM.Path == "":
		return Usagef("name the files to import")
	case f.tokenFile == "":
		return nil
	}
	token, err := seal.ReadTokenFile(f.tokenFile)
	if err != nil {
		return err
	}
	credential, _ := text.ParseCredential(strings.TrimPrefix(token.Reveal(), "Bearer "))
	hash := seal.HashToken(credential)
	f.SCIM.TokenSHA256 = hex.EncodeToString(hash[:])
	return nil
}

// maxImportFileSize is the maximum size of an import file in bytes. A realm with 100,000 users takes about 150 MiB.
const maxImportFileSize = 1 << 30

// readImportFiles reads the files at the given paths. For a directory, it reads the .json and .csv files in it.
func readImportFiles(paths []string, stdin io.Reader) (files []importfile.File, err error) {
	for _, path := range paths {
		names := []string{path}
		if entries, err := os.ReadDir(path); err == nil {
			names = nil
			for _, entry := range entries {
				if slices.Contains([]string{".json", ".csv"}, strings.ToLower(filepath.Ext(entry.Name()))) && entry.Name()[0] != '.' {
					names = append(names, filepath.Join(path, entry.Name()))
				}
			}
		}
		if len(names) == 0 {
			return nil, fmt.Errorf("%s has no file that ends in .json or .csv", path)
		}
		for _, name := range names {
			content, err := readImportFile(name, stdin)
			if err != nil {
				return nil, err
			}
			files = append(files, importfile.File{Name: filepath.Base(name), Content: content})
		}
	}
	return files, nil
}

// readImportFile reads one import file and enforces the size limit. The size of a regular file is checked before
// reading, but the size of a pipe is known only afterwards.
func readImportFile(name string, stdin io.Reader) ([]byte, error) {
	in := stdin
	if name != "-" {
		file, err := os.Open(name)
		if err != nil {
			return nil, err
		}
		defer file.Close()
		in = file
	}
	tooLarge := fmt.Errorf("%s is larger than %d MiB: split it", name, maxImportFileSize>>20)
	if file, ok := in.(*os.File); ok {
		if info, err := file.Stat(); err == nil && info.Size() > maxImportFileSize {
			return nil, tooLarge
		}
	}
	content, err := io.ReadAll(io.LimitReader(in, maxImportFileSize+1))
	if len(content) > maxImportFileSize {
		return nil, tooLarge
	}
	return content, err
}
