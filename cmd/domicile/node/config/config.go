package config

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	netmail "net/mail"
	"net/netip"
	"net/url"
	"reflect"
	"slices"
	"strings"
	"time"

	"gopkg.in/yaml.v3"

	"domicile/fsm/directory"
	"domicile/internal/textfile"
	"domicile/internal/ui"
	"domicile/mail"
	"domicile/text"
)

// Config is a node's YAML configuration file. Unknown keys are rejected. Durations use Go syntax, such as "5s". Secrets
// are kept in separate files that only the service account can read. The comment on each field states its unit and the
// meaning of its zero value. See deploy/domicile.yaml for a commented example with the same fields.
type Config struct {
	// Variables lists the environment variables that the configuration file may refer to, as in ${NODE}. If the list is
	// empty, nothing is substituted.
	Variables []string `yaml:"variables,omitempty"`
	// Region is the ID of the region that this node serves. It is required, and must match the region in the node's
	// certificate.
	Region string `yaml:"region"`
	// Regions lists all hosting regions, including this one. It is required. The list is used on the sign-in page and
	// in error messages.
	Regions []Region `yaml:"regions"`
	// DataDir is the directory for the log, the snapshots and the node's identity. It is required.
	DataDir string `yaml:"data_dir"`
	// Listen is the public listen address for IdPs, browsers and API clients. It defaults to "127.0.0.1:8080".
	Listen string `yaml:"listen"`
	// TLSCertificateFile and TLSKeyFile enable TLS on the public listener. If they are empty, the listener serves plain
	// HTTP, for use behind a proxy that terminates TLS.
	TLSCertificateFile string `yaml:"tls_certificate_file"`
	TLSKeyFile         string `yaml:"tls_key_file"`
	// OpsListen is the private listen address for /metrics, /healthz, /readyz, /status and /debug. It defaults to
	// "127.0.0.1:9080".
	OpsListen string `yaml:"ops_listen"`
	// TrustedProxies lists the networks of proxies and load balancers that are trusted to report the client's IP
	// address. By default, none are trusted.
	TrustedProxies []netip.Prefix `yaml:"trusted_proxies"`
	// ClientHeader is the only header from which the client's IP address is read. It defaults to "X-Forwarded-For".
	ClientHeader string `yaml:"client_header,omitempty"`
	// ProxyProtocol requires trusted layer 4 load balancers to begin each connection with a PROXY protocol header, v1
	// or v2.
	ProxyProtocol bool `yaml:"proxy_protocol,omitempty"`
	// KeyringFile is the path of the region's keyring, which "domicile pki init" creates. It must have the same
	// contents on every node of the region. Exactly one of KeyringFile and KeyringCommand is required.
	KeyringFile string `yaml:"keyring_file"`
	// KeyringCommand is an alternative to KeyringFile: a command, with arguments, that prints the keyring. The node
	// runs the command at startup and on every reload.
	KeyringCommand []string `yaml:"keyring_command,omitempty"`
	// OperatorTokenFile is the path of the file that contains the operator token for the administration API. If it is
	// empty, no operator token is accepted.
	OperatorTokenFile string `yaml:"operator_token_file"`
	// Peer configures the connections between the nodes of the region.
	Peer Peer `yaml:"peer"`
	// IdP restricts outbound requests to the organizations' identity providers.
	IdP IdP `yaml:"idp"`
	// Applications restricts requests to and from the operator's own applications.
	Applications Applications `yaml:"applications,omitempty"`
	// DNS configures the resolvers that are used to verify domains.
	DNS DNS `yaml:"dns,omitempty"`
	// Mail configures the mail server for emails to organization owners and operators.
	Mail Mail `yaml:"mail"`
	// Brand sets the product name, logo and color on pages and in emails.
	Brand Brand `yaml:"brand,omitempty"`
	// Phone configures the service that sends codes by text message.
	Phone Phone `yaml:"phone,omitempty"`
	// Backup configures scheduled backups.
	Backup Backup `yaml:"backup,omitempty"`
	// Log configures logging to standard error.
	Log Log `yaml:"log"`
	// Traces configures the export of traces.
	Traces Traces `yaml:"traces"`
	// Metrics configures the series and their export to a collector. The /metrics endpoint is available either way.
	Metrics Metrics `yaml:"metrics,omitempty"`
	// OTelVariables lets OTEL_* environment variables set the collectors, the sampler and the service name. Settings in
	// the configuration file take precedence.
	OTelVariables bool `yaml:"otel_variables,omitempty"`
	// DrainDelay is how long a stopping node keeps serving after it reports not ready, so that load balancers have time
	// to notice. It defaults to 5s.
	DrainDelay time.Duration `yaml:"drain_delay"`
	// Dev relaxes checks for local development. For example, it allows cookies over plain HTTP, and identity providers
	// on loopback. It must not be used in production. In dev mode, Listen and OpsListen must be loopback addresses.
	Dev bool `yaml:"dev"`
}

// Region holds the name and the URLs of a hosting region.
type Region struct {
	ID       string `yaml:"id"`        // for example, "us"
	Name     string `yaml:"name"`      // for example, "United States"
	URL      string `yaml:"url"`       // base URL for IdPs and API clients, without a trailing slash
	LoginURL string `yaml:"login_url"` // URL of the sign-in page for browsers; defaults to URL + "/login"
}

// Peer configures the mutually authenticated connections between the nodes of a region.
type Peer struct {
	Listen    string   `yaml:"listen"`    // defaults to "0.0.0.0:7946"
	Advertise string   `yaml:"advertise"` // host:port that the other nodes dial; required
	Seeds     []string `yaml:"seeds"`     // host:port of nodes to contact when joining; may include this node
	// BootstrapExpect is the number of nodes that together create a new region. If it is 0, the node can only join an
	// existing region.
	BootstrapExpect int    `yaml:"bootstrap_expect"`
	CertificateFile string `yaml:"certificate_file"` // created by "domicile pki node"; required
	KeyFile         string `yaml:"key_file"`         // required
	CAFile          string `yaml:"ca_file"`          // the region's CA certificate; required
}

// IdP restricts outbound requests to identity providers. Private networks are blocked unless they are listed.
type IdP struct {
	AllowPrivate []netip.Prefix `yaml:"allow_private"` // private networks of self-hosted identity providers; none by default
	// GoogleURL is a stand-in on loopback that receives all requests for Google. It requires Config.Dev.
	GoogleURL string `yaml:"google_url,omitempty"`
}

func (p *IdP) validate(dev bool, errorf func(format string, args ...any)) {
	if p.GoogleURL == "" {
		return
	}
	var address netip.Addr
	if u, err := url.Parse(p.GoogleURL); err == nil && isOrigin(p.GoogleURL) {
		address, _ = netip.ParseAddr(u.Hostname())
	}
	if !dev || !address.IsLoopback() {
		errorf("idp.google_url requires dev: true, and must be http(s)://host with a loopback IP address")
	}
}

// DNS configures the resolvers that are used to verify domains. All of them are queried, and their responses must
// agree.
type DNS struct {
	// Servers lists up to 8 host:port addresses. If it is empty, the system's resolvers are used and treated as a
	// single resolver.
	Servers []string `yaml:"servers"`
}

const maxDNSServers = 8

func (d *DNS) validate(errorf func(format string, args ...any)) {
	if len(d.Servers) > maxDNSServers {
		errorf("dns.servers must have at most %d entries", maxDNSServers)
	}
	for i, server := range d.Servers {
		if host, port, err := net.SplitHostPort(server); err != nil || host == "" || port == "" {
			errorf("dns.servers[%d] %q must be host:port", i, server)
		}
	}
}

// Applications restricts requests to and from the operator's own applications. Outbound requests to private networks are
// blocked unless the networks are listed.
type Applications struct {
	AllowPrivate []netip.Prefix `yaml:"allow_private"` // private networks of the applications; none by default
	AllowPorts   []uint16       `yaml:"allow_ports"`   // ports that are allowed in addition to 443
	// RequestRate limits the token requests per second of each application that has a client secret. 0 selects the
	// default, and -1 removes the limit.
	RequestRate int `yaml:"request_rate,omitempty"`
}

// Mail configures outgoing email, such as the notification that directory sync has failed. It must be the same on every
// node, because any node may send email.
type Mail struct {
	SMTP         string    `yaml:"smtp"`          // host:port of the mail server; if empty, no email is sent
	TLS          string    `yaml:"tls"`           // starttls (default), implicit or none
	From         string    `yaml:"from"`          // for example, "Domicile <no-reply@example.com>"; required if SMTP is set
	Username     string    `yaml:"username"`      // if empty, no authentication is used
	PasswordFile string    `yaml:"password_file"` // required if Username is set, unless OAuth is configured
	OAuth        MailOAuth `yaml:"oauth,omitempty"`
	// language for emails that are not triggered by a browser request: en (default) or de
	Language string `yaml:"language,omitempty"`
	// Operators lists up to 20 email addresses that are notified of each connection request that needs review. If it is
	// empty, these emails are not sent.
	Operators []string `yaml:"operators,omitempty"`
}

const maxOperators = 20

// MailOAuth configures OAuth client credentials for the mail server. They are used instead of a password.
type MailOAuth struct {
	TokenURL         string `yaml:"token_url"`          // HTTPS URL; if empty, OAuth is not used
	ClientID         string `yaml:"client_id"`          // required if TokenURL is set
	ClientSecretFile string `yaml:"client_secret_file"` // required if TokenURL is set
	Scope            string `yaml:"scope"`              // if empty, no scope is requested
	// private networks that TokenURL may resolve to; if empty, only public IP addresses are allowed
	AllowPrivate []netip.Prefix `yaml:"allow_private"`
}

// Brand sets the product name, logo and color. It must be the same on every node.
type Brand struct {
	Name       string `yaml:"name"`        // defaults to "Domicile"
	Logo       string `yaml:"logo"`        // path of an SVG, PNG or JPEG file of at most 256 KiB; defaults to the Domicile logo
	Color      string `yaml:"color"`       // color of buttons and links, such as "#1f6153"; defaults to the Domicile color
	SupportURL string `yaml:"support_url"` // https: or mailto: URL where users get help; if empty, no link is shown
}

// UISettings returns the configured brand settings, except for the logo.
func (b *Brand) UISettings() ui.BrandSettings {
	color, _ := text.ParseColor(b.Color) // ui.NewBrand reports an invalid color
	return ui.BrandSettings{Name: b.Name, Color: cmp.Or(color, b.Color), Support: b.SupportURL}
}

// Phone configures the operator's text message service, which receives a POST request for each code. It must be the
// same on every node.
type Phone struct {
	Webhook string `yaml:"webhook"` // HTTPS URL; if empty, no codes are sent
	// SecretFile is the path of the file with the base64-encoded secret for signing requests. It is required if Webhook
	// is set.
	SecretFile   string         `yaml:"secret_file"`
	AllowPrivate []netip.Prefix `yaml:"allow_private"` // private networks of the service; none by default
}

func (p *Phone) validate(dev bool, errorf func(format string, args ...any)) {
	if p.Webhook == "" {
		if p.SecretFile != "" || len(p.AllowPrivate) > 0 {
			errorf("the phone settings have no effect without phone.webhook")
		}
		return
	}
	if u, err := url.Parse(p.Webhook); err != nil || u.Host == "" || u.User != nil ||
		u.Scheme != "https" && (u.Scheme != "http" || !dev) {
		errorf("phone.webhook must be an https URL without a user name or password")
	}
	if p.SecretFile == "" {
		errorf("phone.secret_file is required with phone.webhook")
	}
}

// Log configures logging to standard error.
type Log struct {
	Level  string `yaml:"level"`  // debug, info (default), warn or error
	Format string `yaml:"format"` // json (default) or text
	// Endpoint is an optional OTLP/HTTP collector that also receives the logs.
	Endpoint string `yaml:"endpoint,omitempty"`
}

// Traces configures OpenTelemetry tracing.
type Traces struct {
	Endpoint string `yaml:"endpoint"` // OTLP/HTTP collector, with or without /v1/traces; if empty, no traces leave the node
	// fraction of successful requests to sample, 0 to 1 (default 0.01); errors are always sampled
	Sample *float64 `yaml:"sample"`
	File   string   `yaml:"file"` // optional file to which spans are appended as JSON lines, for development
	// TrustForwarded makes the node accept traceparent headers from trusted proxies. If it is set, the proxies must
	// replace any traceparent header that their clients send.
	TrustForwarded bool `yaml:"trust_forwarded,omitempty"`
}

// Metrics configures which series a node reports, and their export to an OpenTelemetry collector.
type Metrics struct {
	Endpoint string `yaml:"endpoint"` // OTLP/HTTP collector, with or without /v1/metrics; if empty, metrics can only be scraped
	// OmitHealthy omits the series of webhooks that are not failing, and of client secrets that do not expire soon.
	OmitHealthy bool `yaml:"omit_healthy,omitempty"`
}

// Load reads a configuration file, fills in the defaults and validates it.
func Load(path string) (Config, error) {
	raw, err := textfile.Read(path)
	if err != nil {
		return Config{}, fmt.Errorf("read configuration: %w", err)
	}
	return Parse(raw, path)
}

// Parse is like Load, but takes the content of the file. It uses path only in errors.
func Parse(raw []byte, path string) (Config, error) {
	c, err := decode(raw)
	if err != nil {
		return Config{}, fmt.Errorf("read configuration %s: %w", path, textfile.ExplainYAMLError(raw, err))
	}
	if err := c.expandVariables(); err != nil {
		return Config{}, fmt.Errorf("configuration %s: %w", path, err)
	}
	c.setDefaults()
	if err := c.validate(); err != nil {
		return Config{}, fmt.Errorf("configuration %s: %w", path, textfile.ExplainYAMLError(raw, err))
	}
	return c, nil
}

func decode(raw []byte) (Config, error) {
	var c Config
	decoder := yaml.NewDecoder(bytes.NewReader(raw))
	decoder.KnownFields(true)
	if err := decoder.Decode(&c); err != nil && !errors.Is(err, io.EOF) {
		return c, err
	}
	var more any
	if err := decoder.Decode(&more); err != nil && !errors.Is(err, io.EOF) {
		return c, err
	}
	if more != nil {
		return c, errors.New("the file contains a second document after \"---\"; the configuration must be a single YAML document")
	}
	return c, nil
}

func (c *Config) setDefaults() {
	setDefault(&c.Listen, "127.0.0.1:8080")
	setDefault(&c.OpsListen, "127.0.0.1:9080")
	setDefault(&c.Peer.Listen, "0.0.0.0:7946")
	if c.Mail.SMTP != "" && c.Mail.TLS == "" {
		c.Mail.TLS = "starttls"
	}
	c.Backup.setDefaults()
	setDefault(&c.Log.Level, "info")
	setDefault(&c.Log.Format, "json")
	if c.DrainDelay == 0 {
		c.DrainDelay = 5 * time.Second
	}
	for i := range c.Regions {
		setDefault(&c.Regions[i].LoginURL, c.Regions[i].URL+"/login")
	}
}

func setDefault(field *string, value string) {
	if *field == "" {
		*field = value
	}
}

// validate returns all errors at once, one per line.
func (c *Config) validate() error {
	var errs []error
	errorf := func(format string, args ...any) { errs = append(errs, fmt.Errorf(format, args...)) }
	for _, required := range []struct{ key, value string }{
		{"region", c.Region},
		{"data_dir", c.DataDir},
		{"peer.advertise", c.Peer.Advertise},
		{"peer.certificate_file", c.Peer.CertificateFile},
		{"peer.key_file", c.Peer.KeyFile},
		{"peer.ca_file", c.Peer.CAFile},
	} {
		if required.value == "" {
			errorf("%s is required", required.key)
		}
	}
	if c.Applications.RequestRate < -1 {
		errorf("applications.request_rate must be a number of requests per second, or -1 for no limit")
	}
	if (c.KeyringFile == "") == (len(c.KeyringCommand) == 0) {
		errorf("exactly one of keyring_file and keyring_command is required")
	}
	if !slices.ContainsFunc(c.Regions, func(r Region) bool { return r.ID == c.Region }) {
		errorf("the regions setting must include this node's region, %q", c.Region)
	}
	for i, region := range c.Regions {
		if directory.ValidateSlug(region.ID) != nil {
			errorf("regions[%d].id %q must be a valid slug (lowercase letters, digits and hyphens)", i, region.ID)
		}
		if slices.ContainsFunc(c.Regions[:i], func(r Region) bool { return r.ID == region.ID }) {
			errorf("regions[%d].id %q is already used by another region", i, region.ID)
		}
		if !isOrigin(region.URL) {
			errorf("regions[%d].url %q must be http(s)://host with no path", i, region.URL)
		}
		if u, err := url.Parse(region.LoginURL); err != nil || u.Host == "" || u.Path != "/login" {
			errorf("regions[%d].login_url %q must be http(s)://host/login", i, region.LoginURL)
		}
	}
	if (c.TLSCertificateFile == "") != (c.TLSKeyFile == "") {
		errorf("tls_certificate_file and tls_key_file must be set together")
	}
	c.IdP.validate(c.Dev, errorf)
	c.DNS.validate(errorf)
	c.Mail.validate(c.Dev, errorf)
	if _, err := ui.NewBrand(c.Brand.UISettings()); err != nil {
		errorf("brand.%w", err)
	}
	c.Phone.validate(c.Dev, errorf)
	c.Backup.validate(c.Dev, errorf)
	if new(slog.LevelVar).UnmarshalText([]byte(c.Log.Level)) != nil {
		errorf("log.level %q must be debug, info, warn or error", c.Log.Level)
	}
	if c.Log.Format != "json" && c.Log.Format != "text" {
		errorf("log.format must be json or text")
	}
	if s := c.Traces.Sample; s != nil && (*s < 0 || *s > 1) {
		errorf("traces.sample must be between 0 and 1")
	}
	for _, collector := range []struct{ key, address string }{
		{"traces.endpoint", c.Traces.Endpoint}, {"metrics.endpoint", c.Metrics.Endpoint}, {"log.endpoint", c.Log.Endpoint},
	} {
		if u, err := url.Parse(collector.address); collector.address != "" &&
			(err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https") {
			errorf("%s %q must be the http(s) URL of a collector", collector.key, collector.address)
		}
	}
	if c.ProxyProtocol && len(c.TrustedProxies) == 0 {
		errorf("proxy_protocol has no effect without trusted_proxies")
	}
	if c.Traces.TrustForwarded && len(c.TrustedProxies) == 0 {
		errorf("traces.trust_forwarded has no effect without trusted_proxies")
	}
	if strings.Trim(c.ClientHeader, headerCharacters) != "" {
		errorf("client_header %q must be a valid HTTP header name", c.ClientHeader)
	}
	if c.Peer.BootstrapExpect < 0 || c.Peer.BootstrapExpect > 9 {
		errorf("peer.bootstrap_expect must be between 0 and 9")
	}
	if c.DrainDelay < 0 {
		errorf("drain_delay must not be negative")
	}
	c.validateAddresses(errorf)
	return errors.Join(errs...)
}

const headerCharacters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_"

// validateAddresses checks the addresses that the node listens on or dials.
func (c *Config) validateAddresses(errorf func(format string, args ...any)) {
	for _, listen := range []struct{ key, address string }{{"listen", c.Listen}, {"ops_listen", c.OpsListen}} {
		address, err := netip.ParseAddrPort(listen.address)
		if err != nil {
			errorf("%s %q must be an IP address and a port", listen.key, listen.address)
		} else if c.Dev && !address.Addr().IsLoopback() {
			errorf("%s %q must be a loopback address because dev mode listens on loopback only", listen.key, listen.address)
		}
	}
	if _, port, err := net.SplitHostPort(c.Peer.Listen); err != nil || !isValidPort(port) {
		errorf("peer.listen %q must be an IP address and a port", c.Peer.Listen)
	}
	checkDialAddress := func(key, address string) {
		if host, port, err := net.SplitHostPort(address); err != nil || host == "" || !isValidPort(port) || port == "0" {
			errorf("%s %q must be host:port", key, address)
		}
	}
	if c.Peer.Advertise != "" {
		checkDialAddress("peer.advertise", c.Peer.Advertise)
	}
	for i, seed := range c.Peer.Seeds {
		checkDialAddress(fmt.Sprintf("peer.seeds[%d]", i), seed)
	}
	listeners := []struct{ key, address string }{
		{"listen", c.Listen}, {"ops_listen", c.OpsListen}, {"peer.listen", c.Peer.Listen},
	}
	for i, one := range listeners {
		for _, other := range listeners[i+1:] {
			if addressesConflict(one.address, other.address) {
				errorf("%s and %s cannot use the same listen address (%s)", one.key, other.key, one.address)
			}
		}
	}
}

// isValidPort reports whether port is valid for listening and dialing. Service names are allowed.
func isValidPort(port string) bool {
	_, err := net.LookupPort("tcp", port)
	return err == nil && port != ""
}

// addressesConflict reports whether two listen addresses would conflict.
func addressesConflict(one, other string) bool {
	a, b := parseListenAddress(one), parseListenAddress(other)
	return a.Port() == b.Port() && a.Port() != 0 &&
		(a.Addr() == b.Addr() || a.Addr().IsUnspecified() || b.Addr().IsUnspecified())
}

// parseListenAddress returns the IP address and port that a listener would bind. An empty host means all interfaces. It
// resolves port names, but not host names.
func parseListenAddress(address string) netip.AddrPort {
	host, port, _ := net.SplitHostPort(address)
	number, _ := net.LookupPort("tcp", port)
	if host == "" {
		return netip.AddrPortFrom(netip.IPv6Unspecified(), uint16(number))
	}
	ip, _ := netip.ParseAddr(host)
	return netip.AddrPortFrom(ip.Unmap(), uint16(number))
}

func (m *Mail) validate(dev bool, errorf func(format string, args ...any)) {
	if m.SMTP == "" {
		if !reflect.DeepEqual(*m, Mail{}) {
			errorf("the mail settings have no effect without mail.smtp")
		}
		return
	}
	if host, port, err := net.SplitHostPort(m.SMTP); err != nil || host == "" || port == "" {
		errorf("mail.smtp %q must be host:port", m.SMTP)
	}
	if !slices.Contains([]string{"starttls", "implicit", "none"}, m.TLS) {
		errorf("mail.tls must be starttls, implicit or none")
	}
	if _, err := netmail.ParseAddress(m.From); err != nil {
		errorf("mail.from %q must be an email address, such as Domicile <no-reply@example.com>", m.From)
	}
	if m.Language != "" && ui.New().LanguageFor(m.Language, "").Code != m.Language {
		errorf("mail.language %q is not a supported language", m.Language)
	}
	m.OAuth.validate(m, dev, errorf)
	if (m.Username == "") != (m.PasswordFile == "" && m.OAuth.TokenURL == "") {
		errorf("mail.username must be set together with mail.password_file or mail.oauth")
	}
	if m.Username != "" && m.TLS == "none" {
		errorf("mail.tls must not be none when mail.username is set, because credentials would be sent in cleartext")
	}
	if len(m.Operators) > maxOperators {
		errorf("mail.operators must list at most %d email addresses", maxOperators)
	}
	for i, operator := range m.Operators {
		if _, err := mail.ParseAddress(operator); err != nil {
			errorf("mail.operators[%d] %q must be an email address without a display name, such as review@example.com",
				i, operator)
		}
	}
}

func (o *MailOAuth) validate(m *Mail, dev bool, errorf func(format string, args ...any)) {
	if o.TokenURL == "" {
		if !reflect.DeepEqual(*o, MailOAuth{}) {
			errorf("mail.oauth has no effect without mail.oauth.token_url")
		}
		return
	}
	if u, err := url.Parse(o.TokenURL); err != nil || u.Host == "" || u.User != nil ||
		u.Scheme != "https" && (u.Scheme != "http" || !dev) {
		errorf("mail.oauth.token_url must be an https URL without a user name or password")
	}
	if o.ClientID == "" || o.ClientSecretFile == "" {
		errorf("mail.oauth.client_id and mail.oauth.client_secret_file are required with mail.oauth.token_url")
	}
	if m.PasswordFile != "" {
		errorf("mail.password_file and mail.oauth cannot both be set")
	}
}

func isOrigin(s string) bool {
	u, err := url.Parse(s)
	return err == nil && (u.Scheme == "http" || u.Scheme == "https") && u.Host != "" && u.Path == "" &&
		u.RawQuery == "" && u.Fragment == "" && u.User == nil && !strings.HasSuffix(s, "/")
}

// ToDirectoryRegions returns this node's region and the list of all regions as directory.Region values.
func (c *Config) ToDirectoryRegions() (own directory.Region, all []directory.Region) {
	for _, r := range c.Regions {
		region := directory.Region{ID: r.ID, Name: r.Name, URL: r.URL, LoginURL: r.LoginURL}
		all = append(all, region)
		if r.ID == c.Region {
			own = region
		}
	}
	return own, all
}
