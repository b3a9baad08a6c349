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
	"domicile/internal/api"
	"domicile/internal/seal"
	"domicile/text"
)

// importFlags holds the flags of "domicile import".
type importFlags struct {
	importfile.Options
	columns   []string
	tokenFile string
	keyFile   string
	dryRun    bool

	regrant, trustNames bool // see api.ImportPart
}

func newImportCommand() *cobra.Command {
	t, flags := new(target), new(importFlags)
	cmd := &cobra.Command{
		Use:   "import [FILE...]",
		Short: "Import users, teams, connections and SCIM endpoints from another service",
		Args:  ValidateArgs(cobra.ArbitraryArgs),
		Long:  "Imports Keycloak realm exports (a file or a directory), CSV files and saved SCIM lists. Use - for standard input.\nThe import adds only missing data and sends no email. If the import is interrupted, run it again.\nThe exit status is 1 if any row could not be imported.",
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
			c.enableBulkMode()
			flags.FindEntityID = newEntityIDFinder(cmd.Context(), c)
			plan, err := importfile.Read(files, flags.Options)
			if err != nil {
				return suggestEncodingFlag(err)
			}
			return runImport(cmd, t, c, plan, flags)
		},
	}
	t.addFlags(cmd)
	addEncodingFlag(cmd, &flags.Encoding)
	f := cmd.Flags()
	f.BoolVar(&flags.dryRun, "dry-run", false, "preview the import without changing anything")
	f.StringVar(&flags.Organization, "organization", "",
		"default organization (slug, ID or reference ID) for rows that do not specify one")
	f.BoolVar(&flags.CreateOrganizations, "create-organizations", false,
		"create the organizations named in a CSV file if they do not exist")
	f.StringArrayVar(&flags.columns, "column", nil,
		"map a field to a CSV column, as `FIELD=HEADER`; use NAME= to ignore the field or column called NAME")
	f.BoolVar(&flags.TrustEmails, "trust-emails", false,
		"treat email addresses as verified, whatever the files say; a table with subjects needs this or email_verified")
	f.BoolVar(&flags.trustNames, "trust-names", false,
		"accept an organization that matches only by its name, although owners can choose any name")
	f.BoolVar(&flags.regrant, "regrant", false,
		"also give existing users the teams and roles that they have lost, or may have lost")
	f.BoolVar(&flags.LDAPUsers, "ldap-users", false,
		"also import users that Keycloak copied from LDAP or another user storage provider")
	f.StringVar(&flags.LegacyURL, "legacy-url", "",
		"base URL of Keycloak, such as https://sso.example.com; new connections then keep its entity ID and URLs")
	f.StringVar(&flags.keyFile, "legacy-key-file", "",
		"file that contains the earlier system's SAML private key and its certificate, for connections with legacy values")
	f.BoolVar(&flags.TrustSharedCallback, "trust-shared-callback", false,
		"allow a shared redirect URI even if an identity provider's responses omit the iss parameter")
	f.StringVar(&flags.Realm, "realm", "", "realm to import if the export contains several")
	f.StringVar(&flags.SCIM.Path, "scim-path", "",
		"base path of your existing SCIM endpoint, such as /scim/v2")
	f.StringVar(&flags.tokenFile, "scim-token-file", "",
		"file that contains the organization's SCIM token; only the token's hash is sent")
	f.StringVar(&flags.SCIM.TokenSHA256, "scim-token-sha256", "",
		"SHA-256 hash of the organization's SCIM token, in hex or base64")
	f.BoolVar(&flags.SCIMReferences, "scim-ids-are-yours", false,
		"also store SCIM IDs as reference IDs; use this if the IDs come from your own database")
	return cmd
}

// parse validates the flags and fills in the import options that are derived from them.
func (f *importFlags) parse(files int) (err error) {
	for _, column := range f.columns {
		if name, header, ok := strings.Cut(column, "="); !ok || f.SetColumn(name, header) != nil {
			return UsageErrorf("--column must be FIELD=HEADER, where FIELD is one of %s",
				strings.Join(importfile.FieldNames(), ", "))
		}
	}
	if f.SCIM.Path, err = importfile.ParseSCIMPath(f.SCIM.Path); err != nil {
		return UsageErrorf("--scim-path: %v", err)
	}
	if f.SCIM.TokenSHA256, err = importfile.ParseTokenHash(f.SCIM.TokenSHA256); err != nil {
		return UsageErrorf("--scim-token-sha256: %v", err)
	}
	if f.keyFile != "" {
		key, err := readDocument(f.keyFile, strings.NewReader(""))
		if f.LegacyKey = api.Document(key); err != nil {
			return err
		}
	}
	switch {
	case f.tokenFile != "" && f.SCIM.TokenSHA256 != "":
		return UsageErrorf("specify either --scim-token-file or --scim-token-sha256, not both")
	case files == 0 && f.tokenFile+f.SCIM.TokenSHA256+f.SCIM.Path == "":
		return UsageErrorf("specify at least one file to import")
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

// maxImportFileSize is the maximum size of an import file in bytes. For comparison, a Keycloak export of 100,000 users
// is about 150 MiB.
const maxImportFileSize = 1 << 30

// readImportFiles reads the files at the given paths. If a path is a directory, its .json and .csv files are read.
func readImportFiles(paths []string, stdin io.Reader) (files []importfile.File, err error) {
	for _, path := range paths {
		names := []string{path}
		if entries, err := os.ReadDir(path); err == nil {
			names = nil
			for _, entry := range entries {
				if slices.Contains([]string{".json", ".csv"}, strings.ToLower(filepath.Ext(entry.Name()))) &&
					entry.Name()[0] != '.' {
					names = append(names, filepath.Join(path, entry.Name()))
				}
			}
		}
		if len(names) == 0 {
			return nil, fmt.Errorf("%s contains no .json or .csv files", path)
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
	tooLarge := fmt.Errorf("%s is larger than %d MiB; split it into smaller files", name, maxImportFileSize>>20)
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
