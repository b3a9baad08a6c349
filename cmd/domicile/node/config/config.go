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

// Config is the configuration file of one node, in YAML. Unknown keys are refused. Durations are Go durations ("5s").
// Secrets are paths of files that only the service's user can read. The comment of each field states its unit and what its
// zero value means; deploy/domicile.yaml is the same list as a commented example.
type Config struct {
	// Variables names the environment variables that texts of this file refer to, as in ${NODE}. Empty: nothing is replaced.
	Variables []string `yaml:"variables,omitempty"`
	// Region is the id of the region that this node serves; it must be the region of the node's certificate. Required.
	Region string `yaml:"region"`
	// Regions lists every hosting region for the sign-in page and for error texts, this one included. Required.
	Regions []Region `yaml:"regions"`
	// DataDir keeps the log, the snapshots and the node's identity. Required.
	DataDir string `yaml:"data_dir"`
	// Listen is the public address for IdPs, people and API clients. Empty: "127.0.0.1:8080".
	Listen string `yaml:"listen"`
	// TLSCertificateFile and TLSKeyFile make the public listener speak TLS. Empty: plain HTTP, for a proxy that ends TLS.
	TLSCertificateFile string `yaml:"tls_certificate_file"`
	TLSKeyFile         string `yaml:"tls_key_file"`
	// OpsListen is the private address for /metrics, /healthz, /readyz, /status and /debug. Empty: "127.0.0.1:9080".
	OpsListen string `yaml:"ops_listen"`
	// TrustedProxies are networks of proxies and balancers that may say which client a request comes from. Empty: none.
	TrustedProxies []netip.Prefix `yaml:"trusted_proxies"`
	// ClientHeader is the only header from which the client's address is read. Empty: "X-Forwarded-For".
	ClientHeader string `yaml:"client_header,omitempty"`
	// ProxyProtocol is for balancers on layer 4: trusted ones begin each connection with the PROXY protocol, v1 or v2.
	ProxyProtocol bool `yaml:"proxy_protocol,omitempty"`
	// KeyringFile holds the region's keys, the same on every node of the region (domicile pki init). Required, or KeyringCommand.
	KeyringFile string `yaml:"keyring_file"`
	// KeyringCommand is a program and its arguments, which prints the key ring when the node starts. Empty: there is KeyringFile.
	KeyringCommand []string `yaml:"keyring_command,omitempty"`
	// OperatorTokenFile holds the bearer token of the administration API. Empty: the API refuses everybody.
	OperatorTokenFile string `yaml:"operator_token_file"`
	// Peer is the link between the nodes of the region.
	Peer Peer `yaml:"peer"`
	// IdP restricts the calls to the organizations' identity providers.
	IdP IdP `yaml:"idp"`
	// Applications restricts the calls to the operator's own applications, which are told when a session ended.
	Applications Applications `yaml:"applications,omitempty"`
	// DNS sets the resolvers that verify domains.
	DNS DNS `yaml:"dns,omitempty"`
	// Mail sets which mail server takes the mails to owners of organizations and to operators.
	Mail Mail `yaml:"mail"`
	// Brand sets the product's name, logo and color on pages and in mails.
	Brand Brand `yaml:"brand,omitempty"`
	// Phone sets the service that sends codes by text message.
	Phone Phone `yaml:"phone,omitempty"`
	// Backup configures scheduled backups.
	Backup Backup `yaml:"backup,omitempty"`
	// Log sets what goes to standard error.
	Log Log `yaml:"log"`
	// Traces sets where spans go.
	Traces Traces `yaml:"traces"`
	// Metrics sets a collector for metrics, in addition to /metrics.
	Metrics Metrics `yaml:"metrics,omitempty"`
	// OTelVariables lets OTEL_* environment variables set the collectors, the sampler and the service name, where this file does not.
	OTelVariables bool `yaml:"otel_variables,omitempty"`
	// DrainDelay is how long a stopping node keeps serving after it reports not ready, so that load balancers notice. Zero: 5s.
	DrainDelay time.Duration `yaml:"drain_delay"`
	// Dev relaxes checks for a laptop: plain-http cookies, providers on loopback. Never for production; a node in dev mode refuses to
	// listen on anything but loopback.
	Dev bool `yaml:"dev"`
}

// Region is one hosting region by name and address.
type Region struct {
	ID       string `yaml:"id"`        // "us"
	Name     string `yaml:"name"`      // "United States"
	URL      string `yaml:"url"`       // for IdPs and API clients, no trailing slash
	LoginURL string `yaml:"login_url"` // the sign-in page as browsers reach it. Empty: URL + "/login"
}

// Peer is the mutually authenticated link between the nodes of one region.
type Peer struct {
	Listen          string   `yaml:"listen"`           // Empty: "0.0.0.0:7946"
	Advertise       string   `yaml:"advertise"`        // host:port that the other nodes dial. Required.
	Seeds           []string `yaml:"seeds"`            // host:port of some nodes of the region, this one allowed
	BootstrapExpect int      `yaml:"bootstrap_expect"` // number of nodes that create a new region together; 0: only join
	CertificateFile string   `yaml:"certificate_file"` // from domicile pki node. Required.
	KeyFile         string   `yaml:"key_file"`         // Required.
	CAFile          string   `yaml:"ca_file"`          // the region's CA. Required.
}

// IdP restricts the calls to identity providers. Special-use addresses are refused unless listed.
type IdP struct {
	AllowPrivate []netip.Prefix `yaml:"allow_private"` // networks of self-hosted providers. Empty: none
}

// DNS sets the resolvers that verify domains. All of them are asked, and have to agree.
type DNS struct {
	Servers []string `yaml:"servers"` // host:port, at most 8. Empty: the system's, as one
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

// Applications restricts the calls to the operator's own applications. Special-use addresses are refused unless listed.
type Applications struct {
	AllowPrivate []netip.Prefix `yaml:"allow_private"` // their private networks. Empty: none
	AllowPorts   []uint16       `yaml:"allow_ports"`   // besides 443
}

// Mail configures the mails to owners, for example when directory sync fails, and to operators. It must be the same on every node: the
// leader sends notices, and every node sends sign-in codes.
type Mail struct {
	SMTP         string    `yaml:"smtp"`          // host:port of the mail server. Empty: no mail is sent
	TLS          string    `yaml:"tls"`           // starttls, implicit or none. Empty: starttls
	From         string    `yaml:"from"`          // "Domicile <no-reply@example.com>". Required with smtp
	Username     string    `yaml:"username"`      // Empty: no authentication
	PasswordFile string    `yaml:"password_file"` // goes with username, unless oauth does
	OAuth        MailOAuth `yaml:"oauth,omitempty"`
	Language     string    `yaml:"language,omitempty"` // of mails that are not requested from a browser: en or de. Empty: en
	// Operators are the addresses of the people who review connection requests; they get a mail for each one. At most 20. Empty: no
	// such mails.
	Operators []string `yaml:"operators,omitempty"`
}

const maxOperators = 20

// MailOAuth gets access tokens for the mail server with client credentials, in place of a password.
type MailOAuth struct {
	TokenURL         string         `yaml:"token_url"`          // https URL. Empty: there is a password, or nothing
	ClientID         string         `yaml:"client_id"`          // Required with token_url
	ClientSecretFile string         `yaml:"client_secret_file"` // Required with token_url
	Scope            string         `yaml:"scope"`              // Empty: none is asked for
	AllowPrivate     []netip.Prefix `yaml:"allow_private"`      // networks that token_url may lead to. Empty: public addresses only
}

// Brand is the product's name, logo and color. The same on every node.
type Brand struct {
	Name       string `yaml:"name"`        // Empty: Domicile
	Logo       string `yaml:"logo"`        // path of an SVG, PNG or JPEG file, at most 256 KiB. Empty: Domicile's
	Color      string `yaml:"color"`       // of buttons and links, like "#1f6153". Empty: Domicile's
	SupportURL string `yaml:"support_url"` // where people get help, https: or mailto:. Empty: no link
}

// Choices returns what the file says, without the logo.
func (b *Brand) Choices() ui.BrandSettings {
	color, _ := text.ParseColor(b.Color) // ui.NewBrand reports an invalid color
	return ui.BrandSettings{Name: b.Name, Color: cmp.Or(color, b.Color), Support: b.SupportURL}
}

// Phone configures the operator's text message service, which gets a POST for each code. The same on every node.
type Phone struct {
	Webhook      string         `yaml:"webhook"`       // https URL. Empty: no codes are sent
	SecretFile   string         `yaml:"secret_file"`   // base64, signs what is sent. Required with webhook
	AllowPrivate []netip.Prefix `yaml:"allow_private"` // private networks of the service. Empty: none
}

func (p *Phone) validate(dev bool, errorf func(format string, args ...any)) {
	if p.Webhook == "" {
		if p.SecretFile != "" || len(p.AllowPrivate) > 0 {
			errorf("phone has no effect without phone.webhook")
		}
		return
	}
	if u, err := url.Parse(p.Webhook); err != nil || u.Host == "" || u.User != nil || u.Scheme != "https" && (u.Scheme != "http" || !dev) {
		errorf("phone.webhook must be an https URL without user name and password")
	}
	if p.SecretFile == "" {
		errorf("phone.secret_file is required with phone.webhook")
	}
}

// Log sets the log on standard error.
type Log struct {
	Level  string `yaml:"level"`  // debug, info, warn or error. Empty: info
	Format string `yaml:"format"` // json or text. Empty: json
	// Endpoint is an OTLP/HTTP collector that gets the log, too. Empty: none.
	Endpoint string `yaml:"endpoint,omitempty"`
}

// Traces sets OpenTelemetry traces.
type Traces struct {
	Endpoint string   `yaml:"endpoint"` // OTLP/HTTP collector, with or without /v1/traces. Empty: no traces leave the node
	Sample   *float64 `yaml:"sample"`   // share of successful requests, 0 to 1; errors are always kept. Absent: 0.01
	File     string   `yaml:"file"`     // append spans as JSON lines, for development. Empty: none
	// TrustForwarded continues the traces of all requests from trusted proxies, which must then replace their clients' traceparent.
	TrustForwarded bool `yaml:"trust_forwarded,omitempty"`
}

// Metrics sets OpenTelemetry metrics.
type Metrics struct {
	Endpoint string `yaml:"endpoint"` // OTLP/HTTP collector, with or without /v1/metrics. Empty: metrics are only read
}

// Load reads, completes and validates a configuration file.
func Load(path string) (Config, error) {
	raw, err := textfile.Read(path)
	if err != nil {
		return Config{}, fmt.Errorf("read configuration: %w", err)
	}
	c, err := decode(raw)
	if err != nil {
		return Config{}, fmt.Errorf("read configuration %s: %w", path, textfile.ExplainYAML(raw, err))
	}
	if err := c.expand(); err != nil {
		return Config{}, fmt.Errorf("configuration %s: %w", path, err)
	}
	c.setDefaults()
	if err := c.validate(); err != nil {
		return Config{}, fmt.Errorf("configuration %s: %w", path, textfile.ExplainYAML(raw, err))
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
		return c, errors.New("a second document follows (---), which nobody would read: a configuration is one document")
	}
	return c, nil
}

// setDefaults fills in the defaults.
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
	if (c.KeyringFile == "") == (len(c.KeyringCommand) == 0) {
		errorf("keyring_file is required, or keyring_command in its place")
	}
	if !slices.ContainsFunc(c.Regions, func(r Region) bool { return r.ID == c.Region }) {
		errorf("regions must list region %q", c.Region)
	}
	for i, region := range c.Regions {
		if directory.ValidateSlug(region.ID) != nil {
			errorf("regions[%d].id %q must be a lower-case label", i, region.ID)
		}
		if slices.ContainsFunc(c.Regions[:i], func(r Region) bool { return r.ID == region.ID }) {
			errorf("regions[%d].id %q is that of another region, too", i, region.ID)
		}
		if !isOrigin(region.URL) {
			errorf("regions[%d].url %q must be http(s)://host with no path", i, region.URL)
		}
		if u, err := url.Parse(region.LoginURL); err != nil || u.Host == "" || u.Path != "/login" {
			errorf("regions[%d].login_url %q must be http(s)://host/login", i, region.LoginURL)
		}
	}
	if (c.TLSCertificateFile == "") != (c.TLSKeyFile == "") {
		errorf("tls_certificate_file and tls_key_file go together")
	}
	c.DNS.validate(errorf)
	c.Mail.validate(c.Dev, errorf)
	if _, err := ui.NewBrand(c.Brand.Choices()); err != nil {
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
		if u, err := url.Parse(collector.address); collector.address != "" && (err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https") {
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
		errorf("client_header %q must be the name of a header", c.ClientHeader)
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

// validateAddresses checks the addresses to listen on and to dial.
func (c *Config) validateAddresses(errorf func(format string, args ...any)) {
	for _, listen := range []struct{ key, address string }{{"listen", c.Listen}, {"ops_listen", c.OpsListen}} {
		address, err := netip.ParseAddrPort(listen.address)
		if err != nil {
			errorf("%s %q must be an IP address and a port", listen.key, listen.address)
		} else if c.Dev && !address.Addr().IsLoopback() {
			errorf("%s %q is not loopback: a node in dev mode listens on loopback only", listen.key, listen.address)
		}
	}
	if _, port, err := net.SplitHostPort(c.Peer.Listen); err != nil || !isPort(port) {
		errorf("peer.listen %q must be an IP address and a port", c.Peer.Listen)
	}
	checkDialAddress := func(key, address string) {
		if host, port, err := net.SplitHostPort(address); err != nil || host == "" || !isPort(port) || port == "0" {
			errorf("%s %q must be host:port", key, address)
		}
	}
	if c.Peer.Advertise != "" {
		checkDialAddress("peer.advertise", c.Peer.Advertise)
	}
	for i, seed := range c.Peer.Seeds {
		checkDialAddress(fmt.Sprintf("peer.seeds[%d]", i), seed)
	}
	listeners := []struct{ key, address string }{{"listen", c.Listen}, {"ops_listen", c.OpsListen}, {"peer.listen", c.Peer.Listen}}
	for i, one := range listeners {
		for _, other := range listeners[i+1:] {
			if addressesConflict(one.address, other.address) {
				errorf("%s and %s are the same address, %s", one.key, other.key, one.address)
			}
		}
	}
}

// isPort follows the rules for listening and dialling: a port may be a service name.
func isPort(port string) bool {
	_, err := net.LookupPort("tcp", port)
	return err == nil && port != ""
}

// addressesConflict reports whether two listeners would conflict.
func addressesConflict(one, other string) bool {
	a, b := parseListenAddress(one), parseListenAddress(other)
	return a.Port() == b.Port() && a.Port() != 0 && (a.Addr() == b.Addr() || a.Addr().IsUnspecified() || b.Addr().IsUnspecified())
}

// parseListenAddress returns what a listener binds: all addresses if there is no host. It resolves port names, but not host names.
func parseListenAddress(address string) netip.AddrPort {
	host, port, _ := net.SplitHostPort(address)
	number, _ := net.LookupPort("tcp", port)
	if host == "" {
		return netip.AddrPortFrom(netip.IPv6Unspecified(), uint16(number)) //nolint:gosec // a port
	}
	ip, _ := netip.ParseAddr(host)
	return netip.AddrPortFrom(ip.Unmap(), uint16(number)) //nolint:gosec // a port
}

func (m *Mail) validate(dev bool, errorf func(format string, args ...any)) {
	if m.SMTP == "" {
		if !reflect.DeepEqual(*m, Mail{}) {
			errorf("mail has no effect without mail.smtp")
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
		errorf("mail.from %q must be an address, like: Domicile <no-reply@example.com>", m.From)
	}
	if m.Language != "" && ui.New().LanguageFor(m.Language, "").Code != m.Language {
		errorf("mail.language %q is none that there is", m.Language)
	}
	m.OAuth.validate(m, dev, errorf)
	if (m.Username == "") != (m.PasswordFile == "" && m.OAuth.TokenURL == "") {
		errorf("mail.username and mail.password_file go together, or mail.username and mail.oauth")
	}
	if m.Username != "" && m.TLS == "none" {
		errorf("mail.tls none would send the password in clear")
	}
	if len(m.Operators) > maxOperators {
		errorf("mail.operators has more than %d addresses", maxOperators)
	}
	for i, operator := range m.Operators {
		if _, err := mail.ParseAddress(operator); err != nil {
			errorf("mail.operators[%d] %q must be an address alone, like: review@example.com", i, operator)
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
	if u, err := url.Parse(o.TokenURL); err != nil || u.Host == "" || u.User != nil || u.Scheme != "https" && (u.Scheme != "http" || !dev) {
		errorf("mail.oauth.token_url must be an https URL without user name and password")
	}
	if o.ClientID == "" || o.ClientSecretFile == "" {
		errorf("mail.oauth.client_id and mail.oauth.client_secret_file are required with mail.oauth.token_url")
	}
	if m.PasswordFile != "" {
		errorf("mail.password_file and mail.oauth are two ways: one of them is enough")
	}
}

func isOrigin(s string) bool {
	u, err := url.Parse(s)
	return err == nil && (u.Scheme == "http" || u.Scheme == "https") && u.Host != "" && u.Path == "" &&
		u.RawQuery == "" && u.Fragment == "" && u.User == nil && !strings.HasSuffix(s, "/")
}

// Directory returns this node's region and the list, in the directory's terms.
func (c *Config) Directory() (own directory.Region, all []directory.Region) {
	for _, r := range c.Regions {
		region := directory.Region{ID: r.ID, Name: r.Name, URL: r.URL, LoginURL: r.LoginURL}
		all = append(all, region)
		if r.ID == c.Region {
			own = region
		}
	}
	return own, all
}
