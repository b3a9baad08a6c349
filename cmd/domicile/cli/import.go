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

// importFlags are those of domicile import.
type importFlags struct {
	importfile.Options
	columns   []string
	tokenFile string
	dryRun    bool
}

func newImportCommand() *cobra.Command {
	t, given := new(target), new(importFlags)
	cmd := &cobra.Command{
		Use: "import [FILE...]", Short: "Import people, teams, connections and SCIM endpoints from another service", Args: Arguments(cobra.ArbitraryArgs),
		Long: "Reads Keycloak's realm export (a file or its directory), tables as CSV, and saved SCIM lists; - is standard input.\n" +
			"It adds what is missing and mails nobody. Run it again if it was interrupted. The exit status is 1 if a row could not come.",
		Example: "domicile import users.csv --organization acme --dry-run\ndomicile import keycloak-export/\n" +
			"domicile import users.json groups.json --organization acme --scim-path /scim/v2 --scim-token-file acme.token",
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := given.complete(len(args)); err != nil {
				return err
			}
			c, err := t.client()
			if err != nil {
				return err
			}
			files, err := importFiles(args, cmd.InOrStdin())
			if err != nil {
				return err
			}
			plan, err := importfile.Read(files, given.Options)
			if err != nil {
				return err
			}
			return runImport(cmd, t, c, plan, given.dryRun)
		},
	}
	t.flags(cmd)
	f := cmd.Flags()
	f.BoolVar(&given.dryRun, "dry-run", false, "only tell what would come, and what would not")
	f.StringVar(&given.Organization, "organization", "", "slug, id or reference id of the organization of rows that name none")
	f.BoolVar(&given.CreateOrganizations, "create-organizations", false, "make the organizations that a table names, if they are not there")
	f.StringArrayVar(&given.columns, "column", nil, "`FIELD=HEADER`: the column that has a field; NAME= skips the field or column of that name")
	f.BoolVar(&given.TrustEmails, "trust-emails", false, "count addresses as verified although the files mark them as unverified")
	f.BoolVar(&given.LDAPUsers, "ldap-users", false, "also import the users that Keycloak copied from LDAP or another user storage")
	f.StringVar(&given.Realm, "realm", "", "the realm to take from an export with several")
	f.StringVar(&given.SCIM.Path, "scim-path", "", "base path at which identity providers call your SCIM endpoint, such as /scim/v2")
	f.StringVar(&given.tokenFile, "scim-token-file", "", "file with the organization's SCIM token; only its hash is sent")
	f.StringVar(&given.SCIM.TokenSHA256, "scim-token-sha256", "", "SHA-256 of the organization's SCIM token, in hex or base64")
	f.BoolVar(&given.SCIMReferences, "scim-ids-are-yours", false, "the ids in SCIM lists are those of your own tables: make them reference ids too")
	return cmd
}

// complete checks the flags, and makes options of them.
func (f *importFlags) complete(files int) (err error) {
	for _, column := range f.columns {
		if name, header, paired := strings.Cut(column, "="); !paired || f.Column(name, header) != nil {
			return Usagef("--column is FIELD=HEADER, with one of the fields %s", strings.Join(importfile.Fields(), ", "))
		}
	}
	if f.SCIM.Path, err = importfile.SCIMPath(f.SCIM.Path); err != nil {
		return Usagef("--scim-path: %v", err)
	}
	if f.SCIM.TokenSHA256, err = importfile.TokenHash(f.SCIM.TokenSHA256); err != nil {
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
	alone, _ := text.Credential(strings.TrimPrefix(token.Reveal(), "Bearer "))
	hash := seal.HashToken(alone)
	f.SCIM.TokenSHA256 = hex.EncodeToString(hash[:])
	return nil
}

// maxImportFile bounds a file, in bytes. A realm of 100,000 users has about 150 MiB.
const maxImportFile = 1 << 30

// importFiles reads files. From a directory it reads those that end in .json or .csv.
func importFiles(paths []string, stdin io.Reader) (files []importfile.File, err error) {
	for _, path := range paths {
		within := []string{path}
		if entries, err := os.ReadDir(path); err == nil {
			within = nil
			for _, entry := range entries {
				if slices.Contains([]string{".json", ".csv"}, strings.ToLower(filepath.Ext(entry.Name()))) && entry.Name()[0] != '.' {
					within = append(within, filepath.Join(path, entry.Name()))
				}
			}
		}
		if len(within) == 0 {
			return nil, fmt.Errorf("%s has no file that ends in .json or .csv", path)
		}
		for _, name := range within {
			content, err := readImportFile(name, stdin)
			if err != nil {
				return nil, err
			}
			files = append(files, importfile.File{Name: filepath.Base(name), Content: content})
		}
	}
	return files, nil
}

// readImportFile checks the size of a regular file before it reads it. The size of a pipe is known only afterwards.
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
	tooLarge := fmt.Errorf("%s is larger than %d MiB: split it", name, maxImportFile>>20)
	if file, ok := in.(*os.File); ok {
		if info, err := file.Stat(); err == nil && info.Size() > maxImportFile {
			return nil, tooLarge
		}
	}
	content, err := io.ReadAll(io.LimitReader(in, maxImportFile+1))
	if len(content) > maxImportFile {
		return nil, tooLarge
	}
	return content, err
}
