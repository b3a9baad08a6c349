package main

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"strings"

	"github.com/spf13/cobra"

	"domicile/cmd/domicile/bundle"
	"domicile/cmd/domicile/cli"
	"domicile/internal/seal"
	"domicile/internal/textfile"
	"domicile/text"
)

// initFlags are the flags of 'domicile init'.
type initFlags struct {
	bundle.Settings
	dir                                                string
	nodes                                              []string
	noBackup                                           bool
	certificateFile, keyFile, s3SecretFile, mailSecret string
}

func newInitCommand() *cobra.Command {
	var out cli.Output
	var f initFlags
	cmd := &cobra.Command{
		Use:   "init REGION --url URL --node NAME=ADDRESS... --backup LOCATION",
		Short: "Prepare a new region: its keys, a bundle for each node, and a recovery file",
		Long:  "Writes a region's keys and settings to a directory, with a bundle for each node and a recovery file for your vault.\nInstall each bundle with 'domicile setup', and then found the region with 'domicile region create'.\n\nRun the command again to correct an address or a setting. It keeps the keys, and writes new bundles. Once the region\nis founded, it refuses other settings.",
		Example: "domicile init us --url https://us.example.com --tls-cert public.pem --tls-key public.key --backup /mnt/backups \\\n" +
			"  --node us-1=10.0.0.11 --node us-2=10.0.0.12 --node us-3=10.0.0.13",
		Args: cli.ValidateArgs(cobra.ExactArgs(1)),
	}
	f.add(cmd)
	out.AddFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		nodes, err := f.parse(args[0])
		if err != nil {
			return cli.UsageErrorf("%w", err)
		}
		if err := f.readFiles(); err != nil {
			return err
		}
		if err := f.Check(nodes); err != nil {
			return cli.UsageErrorf("%s", flagNames.Replace(err.Error()))
		}
		dir, err := bundle.Init(cmp.Or(f.dir, f.Region), f.Settings, nodes)
		if err != nil {
			return err
		}
		defer dir.Close()
		if dir.ReplacedSettings {
			cmd.PrintErrln("warning: settings.yaml now has the settings of this command line, without any earlier edits")
		}
		for _, warning := range f.warnings(len(dir.Nodes)) {
			cmd.PrintErrln("warning:", warning)
		}
		return out.PrintLines(cmd.OutOrStdout(), describeInit(dir, nodes)...)
	}
	return cmd
}

func (f *initFlags) add(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.SortFlags = false
	flags.StringVar(&f.URL, "url", "", "the region's public URL, such as https://us.example.com")
	flags.StringSliceVar(&f.nodes, "node", nil,
		"a node's name, and the IP address or DNS name at which the other nodes reach it: `NAME=ADDRESS[:PORT]` (repeatable)")
	flags.StringVar(&f.dir, "dir", "", "output directory (default: the region's ID)")
	flags.StringVar(&f.Name, "name", "", "the region's name on the sign-in page, such as \"United States\" (default: its ID)")
	flags.StringVar(&f.certificateFile, "tls-cert", "", "`file` with the URL's certificate chain; omit it if a proxy terminates TLS")
	flags.StringVar(&f.keyFile, "tls-key", "", "`file` with the certificate's private key")
	flags.Uint16Var(&f.Port, "port", 0, "the nodes' public port (default: the port in --url or 8443; 8080 without --tls-cert)")
	flags.StringSliceVar(&f.TrustedProxies, "trusted-proxy", nil, "`network` of a proxy that reports the client's address (repeatable)")
	flags.StringVar(&f.Backup, "backup", "", "backup `location`: a directory that every node mounts, or s3://bucket/prefix")
	flags.BoolVar(&f.noBackup, "no-backup", false, "run without scheduled backups")
	flags.StringVar(&f.S3.Endpoint, "s3-endpoint", "", "`URL` of the bucket's service")
	flags.StringVar(&f.S3.Location, "s3-location", "", "the service's name for the bucket's region (default: detected)")
	flags.StringVar(&f.S3.AccessKey, "s3-access-key", "", "access key for the bucket")
	flags.StringVar(&f.s3SecretFile, "s3-secret-key-file", "", "`file` with the secret key for the bucket")
	flags.StringVar(&f.S3.Role, "s3-role", "", "source of credentials instead of keys: web_identity, container or instance")
	flags.StringSliceVar(&f.S3.AllowPrivate, "s3-allow-private", nil, "private `network` of the bucket's service (repeatable)")
	flags.StringVar(&f.Mail.SMTP, "mail-smtp", "", "`host:port` of the mail server")
	flags.StringVar(&f.Mail.TLS, "mail-tls", "", "starttls (default), implicit or none")
	flags.StringVar(&f.Mail.From, "mail-from", "", "sender, such as \"Domicile <no-reply@example.com>\"")
	flags.StringVar(&f.Mail.Username, "mail-username", "", "user name at the mail server")
	flags.StringVar(&f.mailSecret, "mail-password-file", "", "`file` with the password for the mail server")
	cli.StringsVar(flags, &f.Mail.Operators, "mail-operator", "email", "address to notify of connection requests (repeatable)")
	must(cmd.MarkFlagRequired("url"))
	must(cmd.MarkFlagRequired("node"))
}

// flagNames translates the configuration keys in an error to the flags that set them.
var flagNames = strings.NewReplacer(
	"regions[0].id", "the region", "regions[0].url", "--url", "backup.to", "--backup", "backup.s3.endpoint", "--s3-endpoint",
	"backup.s3.access_key", "--s3-access-key", "backup.s3.secret_key_file", "--s3-secret-key-file", "backup.s3.role", "--s3-role",
	"backup.s3", "an --s3 flag", "mail.password_file or mail.oauth", "--mail-password-file", "mail.smtp", "--mail-smtp",
	"mail.tls", "--mail-tls", "mail.from", "--mail-from", "mail.username", "--mail-username", "mail.operators", "--mail-operator",
)

// parse normalizes the command line, and returns the nodes.
func (f *initFlags) parse(region string) ([]bundle.Node, error) {
	f.Region, f.Backup = strings.ToLower(strings.TrimSpace(region)), strings.TrimSpace(f.Backup)
	switch {
	case (f.Backup == "") != f.noBackup:
		return nil, errors.New("specify either --backup with a directory or a bucket, or --no-backup")
	case (f.certificateFile == "") != (f.keyFile == ""):
		return nil, errors.New("--tls-cert and --tls-key must be used together")
	}
	address, err := text.ParseURL(f.URL)
	if err != nil {
		return nil, fmt.Errorf("--url: %w", err)
	}
	f.URL = strings.ToLower(strings.TrimRight(address, "/"))
	if err := errors.Join(normalizeNetworks(f.TrustedProxies), normalizeNetworks(f.S3.AllowPrivate)); err != nil {
		return nil, err
	}
	return parseNodes(f.nodes)
}

// normalizeNetworks also accepts a single address as a network.
func normalizeNetworks(networks []string) error {
	for i, network := range networks {
		networks[i] = strings.TrimSpace(network)
		if address, err := netip.ParseAddr(networks[i]); err == nil {
			networks[i] = netip.PrefixFrom(address, address.BitLen()).String()
		} else if _, err := netip.ParsePrefix(networks[i]); err != nil {
			return fmt.Errorf("%.100q is not a network, such as 10.0.0.0/24", network)
		}
	}
	return nil
}

func parseNodes(texts []string) ([]bundle.Node, error) {
	nodes := make([]bundle.Node, len(texts))
	for i, text := range texts {
		var err error
		if nodes[i], err = bundle.ParseNode(text); err != nil {
			return nil, err
		}
	}
	return nodes, nil
}

func (f *initFlags) readFiles() (err error) {
	if f.certificateFile != "" {
		if f.Certificate, err = textfile.Read(f.certificateFile); err != nil {
			return fmt.Errorf("--tls-cert: %w", err)
		}
		if f.Key, err = textfile.Read(f.keyFile); err != nil {
			return fmt.Errorf("--tls-key: %w", err)
		}
	}
	if f.s3SecretFile != "" {
		if f.S3.SecretKey, err = seal.ReadSecretFile(f.s3SecretFile); err != nil {
			return fmt.Errorf("--s3-secret-key-file: %w", err)
		}
	}
	if f.mailSecret != "" {
		if f.Mail.Password, err = seal.ReadSecretFile(f.mailSecret); err != nil {
			return fmt.Errorf("--mail-password-file: %w", err)
		}
	}
	return nil
}

func (f *initFlags) warnings(nodes int) (found []string) {
	if nodes%2 == 0 && nodes < 7 {
		found = append(found, fmt.Sprintf("%d nodes survive no more failures than %d; use an odd number", nodes, nodes-1))
	}
	if f.Certificate == nil && len(f.TrustedProxies) == 0 {
		found = append(found, "without --tls-cert, the nodes serve plain HTTP to a proxy. Add --trusted-proxy, or all clients share the proxy's address and its rate limits")
	}
	return found
}

func describeInit(dir *bundle.Dir, nodes []bundle.Node) []string {
	lines := []string{
		fmt.Sprintf("The keys and settings of region %s are in %s.", dir.Region, dir.Path), "",
		"1. Copy each bundle to its node, install the package there, and run 'sudo domicile setup BUNDLE':",
	}
	for _, n := range nodes {
		lines = append(lines, fmt.Sprintf("     %s  to  %s", dir.BundleFile(n.Name), n.Host()))
	}
	found := "2. Found the region: domicile region create --dir " + dir.Path
	if dir.Founding.Founded != 0 {
		found = "2. This region has already been founded, so the nodes join it. For a separate cluster, run 'domicile init' with another --dir."
	}
	return append(lines,
		found, "",
		fmt.Sprintf("Store:   %s in your vault, now and whenever a command says so. Without it, no backup can be decrypted.", dir.RecoveryFile()),
		"Delete:  each bundle, here and on its node, once the node is set up. Bundles are secret.",
		fmt.Sprintf("Keep:    the rest of the directory %s, in private. If you delete it after step 2, 'domicile region unpack' recreates it.", dir.Path),
	)
}
