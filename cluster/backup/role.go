package backup

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"os"
	"strings"

	"github.com/minio/minio-go/v7/pkg/credentials"

	"domicile/internal/egress"
)

// Sources of role credentials, as they are named in the configuration.
const (
	WebIdentity = "web_identity"
	Container   = "container"
	Instance    = "instance"
)

// Environment variables that Kubernetes and Amazon ECS set to provide IAM role credentials.
const (
	envTokenFile   = "AWS_WEB_IDENTITY_TOKEN_FILE"
	envRoleARN     = "AWS_ROLE_ARN"
	envRegion      = "AWS_REGION"
	envRelativeURI = "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"
	envFullURI     = "AWS_CONTAINER_CREDENTIALS_FULL_URI"
)

// Role is a source of temporary credentials for a bucket.
type Role struct {
	Source   string // WebIdentity, Container or Instance
	Endpoint string // scheme and host to use instead of the source's default; optional
	Region   string // S3 region of the bucket, or empty if unknown
}

// roleSources describes each source of credentials. The minio-go library picks a source based on environment variables,
// so the variables for higher-priority sources must not be set. Otherwise, minio-go would send a token to the wrong
// source's endpoint.
var roleSources = map[string]struct {
	unset []string
	url   func(Role) (string, error)
}{
	WebIdentity: {nil, Role.webIdentityURL},
	Container:   {[]string{envTokenFile}, Role.containerURL},
	Instance: {[]string{envTokenFile, envRelativeURI, envFullURI}, func(r Role) (string, error) {
		return cmp.Or(r.Endpoint, credentials.DefaultIAMRoleEndpoint), nil
	}},
}

// CredentialsURL returns the endpoint that provides the credentials. It does not contact the endpoint.
func (r Role) CredentialsURL() (*url.URL, error) {
	source, ok := roleSources[r.Source]
	if !ok {
		return nil, fmt.Errorf("unknown credential source %q", r.Source)
	}
	for _, name := range source.unset {
		if os.Getenv(name) != "" {
			return nil, fmt.Errorf("the environment variable %s must not be set when this credential source is used", name)
		}
	}
	r.Endpoint = strings.TrimRight(r.Endpoint, "/")
	address, err := source.url(r)
	if err != nil {
		return nil, err
	}
	u, err := url.Parse(address)
	if err != nil || u.Host == "" || u.User != nil || u.Scheme != "http" && u.Scheme != "https" {
		return nil, errors.New("the environment does not specify a valid credentials endpoint")
	}
	return u, nil
}

func (r Role) webIdentityURL() (string, error) {
	if os.Getenv(envTokenFile) == "" || os.Getenv(envRoleARN) == "" {
		return "", fmt.Errorf("%s and %s must be set", envTokenFile, envRoleARN)
	}
	// Never default to Amazon's global endpoint. It is hosted in the United States, which may be outside this region.
	switch region := cmp.Or(r.Region, os.Getenv(envRegion)); {
	case r.Endpoint != "":
		return r.Endpoint, nil
	case region == "" || strings.Trim(region, "abcdefghijklmnopqrstuvwxyz0123456789-") != "":
		return "", fmt.Errorf("set backup.s3.location or %s to the bucket's region, or set backup.s3.role_endpoint to the token service's URL", envRegion)
	case strings.HasPrefix(region, "cn-"):
		return "https://sts." + region + ".amazonaws.com.cn", nil
	case strings.HasPrefix(region, "eusc-"):
		return "https://sts." + region + ".amazonaws.eu", nil
	default:
		return "https://sts." + region + ".amazonaws.com", nil
	}
}

func (r Role) containerURL() (string, error) {
	switch path, full := os.Getenv(envRelativeURI), os.Getenv(envFullURI); {
	case strings.HasPrefix(path, "/"):
		return cmp.Or(r.Endpoint, credentials.DefaultECSRoleEndpoint) + path, nil
	case path != "" || full == "":
		return "", fmt.Errorf("%s must be a path, or %s must be a URL", envRelativeURI, envFullURI)
	case r.Endpoint != "":
		return "", fmt.Errorf("%s and backup.s3.role_endpoint both specify the endpoint; set only one of them", envFullURI)
	default:
		return full, nil
	}
}

// roleProvider wraps minio-go's IAM provider to add the role's source to errors. If required environment variables are
// missing, backups fail but the node still starts.
type roleProvider struct {
	credentials.IAM
	source string
	err    error // error from Role.CredentialsURL
}

func (r Role) newCredentials() *credentials.Credentials {
	u, err := r.CredentialsURL()
	p := &roleProvider{source: r.Source, err: err}
	if err == nil {
		p.Endpoint, p.Client = u.String(), egress.NewEndpointClient(egress.ToCredentials, u)
	}
	return credentials.New(p)
}

// RetrieveWithCredContext implements credentials.Provider.
func (p *roleProvider) RetrieveWithCredContext(cc *credentials.CredContext) (credentials.Value, error) {
	value, err := credentials.Value{}, p.err
	if err == nil {
		value, err = p.IAM.RetrieveWithCredContext(cc)
	}
	if err == nil && (value.AccessKeyID == "" || value.SecretAccessKey == "") {
		err = errors.New("the response contains no access keys")
	}
	if err != nil {
		// The cause is not wrapped, because a missing token file must not look like a missing backup.
		return credentials.Value{}, fmt.Errorf("cannot get credentials for backup.s3.role %s: %s", p.source,
			describeRequestError(err))
	}
	return value, nil
}

// Retrieve implements credentials.Provider.
func (p *roleProvider) Retrieve() (credentials.Value, error) { return p.RetrieveWithCredContext(nil) }
