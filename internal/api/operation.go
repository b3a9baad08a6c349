package api

import (
	"context"
	"fmt"
	"io"
	"reflect"
	"strconv"
	"strings"
	"time"
	"unicode"
)

// Operations declares every operation of the API as a struct field. The field name is the name of the operation, and
// the type parameters are its request and response types. The tags define the rest:
//
//   - call: the HTTP method and the path below /api/v1.
//   - may: the minimum authority, followed by the permission that an API key needs. If the tag names no permission, any
//     signed-in user can run the operation. If the tag is missing, the operation is public.
//   - doc: the summary. Some operations exist both for organizations and for the region. In their summaries, * stands
//     for "an organization" or "the region".
//   - more: the longer description.
//   - is: a list of options.
//
// The options are:
//
//   - made: the response is a newly created resource with its own URL.
//   - status: the success status, if it is not the default.
//   - media: the media type of a response that is not JSON.
//   - query: the input is read from the query string, even for a POST.
//   - optional-body: the request may have no body.
//   - large: the request can be large, such as a document or thousands of IDs.
//   - waits: the response can take a long time.
//   - asks-others: the region contacts another host on the caller's behalf.
//   - refuses: the error statuses that the operation can return, besides the standard ones.
//   - after-move: the operation also works for an organization that has moved away.
type Operations struct {
	RegionOperations         `chapter:"Region"`
	ApplicationOperations    `chapter:"Applications"`
	APIOperations            `chapter:"APIs"`
	RoleOperations           `chapter:"Roles"`
	OrganizationOperations   `chapter:"Organizations"`
	BrandOperations          `chapter:"Organizations"`
	OverviewOperations       `chapter:"Overview"`
	KeyOperations            `chapter:"Keys"`
	ConsoleLinkOperations    `chapter:"Keys"`
	MachineClientOperations  `chapter:"Machine clients"`
	TokenOperations          `chapter:"SCIM tokens"`
	ClientOperations         `chapter:"SCIM clients"`
	ScimCredentialOperations `chapter:"SCIM credentials"`
	SchemaOperations         `chapter:"SCIM schemas"`
	SyncLogOperations        `chapter:"Sync log"`
	EventOperations          `chapter:"Events"`
	WebhookOperations        `chapter:"Webhooks"`
	AuditOperations          `chapter:"Audit"`
	ResidencyOperations      `chapter:"Residency"`
	UserOperations           `chapter:"Users"`
	AttributeOperations      `chapter:"Attributes"`
	ReferenceOperations      `chapter:"Reference ids"`
	AccessOperations         `chapter:"Access"`
	GroupChangeOperations    `chapter:"Access"`
	AccessReportOperations   `chapter:"Access"`
	LossOperations           `chapter:"Losses"`
	RecoveryOperations       `chapter:"Recovery"`
	MoveOperations           `chapter:"Moves"`
	ImportOperations         `chapter:"Imports"`
	TeamOperations           `chapter:"Teams"`
	SessionOperations        `chapter:"Sessions"`
	VouchingOperations       `chapter:"Sessions"`
	AgentOperations          `chapter:"Agents"`
	LinkOperations           `chapter:"Links"`
	HoldOperations           `chapter:"Held sign-ins"`
	ConnectionOperations     `chapter:"Connections"`
	SAMLOperations           `chapter:"Connections"`
	RequestOperations        `chapter:"Connection requests"`
	ReplacementOperations    `chapter:"Connection requests"`
	DirectorySyncOperations  `chapter:"Directory sync"`
	GoogleSyncOperations     `chapter:"Directory sync"`
	DomainOperations         `chapter:"Domains"`
	OwnOperations            `chapter:"Session"`

	Region struct { // region-wide variants of organization-level operations
		EventOperations   `chapter:"Events"`
		WebhookOperations `chapter:"Webhooks"`
	}

	Meta struct {
		GetOpenAPI Operation[None, map[string]any] `call:"GET /openapi.json" doc:"Get this OpenAPI document"`
	} `chapter:"Meta"`
}

// Do holds every API operation as a named field, such as api.Do.CreateRole.
var Do, specs = buildOperations()

// Specs returns the specs of all API operations.
func Specs() []Spec { return specs }

// Operation is an API operation. In is the type of its request body or query, and Out is the type of its response.
//
// To keep builds fast, Operation has no ordinary methods and does not embed Spec. Otherwise, every
// package that uses Do would compile each method once per operation.
type Operation[In, Out any] struct {
	Spec Spec
	_    [0]*In
	_    [0]*Out
}

// onDemand constrains an unused type parameter, which is always inferred. The parameter makes a
// method generic, so that it is compiled only where it is called.
type onDemand interface{ struct{} }

// Allows is short for o.Spec.Allows.
func (o Operation[In, Out]) Allows[_ onDemand](caller Caller) bool { return o.Spec.Allows(caller) }

// Spec is the non-generic description of an operation. It is built from the struct tags that are documented on
// Operations.
type Spec struct {
	ID      string // such as "createRole"
	Chapter string // section of the OpenAPI document
	Method  string
	Path    string // such as "/api/v1/roles/:role"
	Permission
	Summary     string
	Description string
	In, Out     reflect.Type

	Creates           bool
	Status            int // success status; 0 selects the default
	MediaType         string
	FromQuery         bool
	OptionalBody      bool
	Large             bool
	Slow              bool // a request may take up to SlowTimeout, because it works on a whole organization
	LongRunning       bool
	CallsExternalHost bool
	AfterMove         bool
	ErrorStatuses     []int
}

// Allows reports whether the caller has permission to run the operation, in an organization that the caller can access. A caller who is
// limited to some organizations may list those, but run nothing else on the whole region.
func (s Spec) Allows(caller Caller) bool {
	isRegionWide := !strings.HasPrefix(s.Path, OrganizationsPath+"/:id") && s.Scope != "organizations:read"
	return caller.Can(s.Permission) && (len(caller.Organizations) == 0 || !isRegionWide)
}

// Needs returns the permission that the operation requires.
func (s Spec) Needs() Permission { return s.Permission }

// IsSlow reports whether a request may take up to SlowTimeout.
func (s Spec) IsSlow() bool { return s.Slow }

// Endpoint returns the method and path of the operation, with the given organization and resource ID filled in.
func (s Spec) Endpoint(organization, id string) string {
	path := strings.Replace(s.Path, OrganizationsPath+"/:id", OrganizationsPath+"/"+organization, 1)
	if before, after, hasParam := strings.Cut(path, "/:"); hasParam {
		_, rest, _ := strings.Cut(after+"/", "/")
		path = strings.TrimSuffix(before+"/"+id+"/"+rest, "/")
	}
	return s.Method + " " + path
}

// Base is the path prefix of the API. The paths of an organization's resources start with OrganizationsPath and the
// organization's ID.
const (
	Base              = "/api/v1"
	OrganizationsPath = Base + "/organizations"
)

var authorities = map[string]Authority{
	"": 0, "person": Person, "break-glass": BreakGlass, "administrator": Administrator, "owner": Owner, "operator": Operator,
}

// buildOperations fills in the Spec of every operation from its struct tags. It also returns the specs as a list.
func buildOperations() (*Operations, []Spec) {
	all := new(Operations)
	var specs []Spec
	var fill func(v reflect.Value, chapter string, region bool)
	fill = func(v reflect.Value, chapter string, region bool) {
		for i := range v.NumField() {
			field := v.Type().Field(i)
			if field.Tag.Get("call") == "" {
				fill(v.Field(i), field.Tag.Get("chapter"), region || field.Name == "Region")
				continue
			}
			spec := parseSpec(&field, chapter, region)
			spec.In, spec.Out = field.Type.Field(1).Type.Elem().Elem(), field.Type.Field(2).Type.Elem().Elem()
			v.Field(i).Field(0).Set(reflect.ValueOf(spec))
			specs = append(specs, spec)
		}
	}
	fill(reflect.ValueOf(all).Elem(), "", false)
	return all, specs
}

// SlowTimeout is the timeout of the operations that are marked as slow.
const SlowTimeout = 20 * time.Minute

func parseSpec(field *reflect.StructField, chapter string, region bool) Spec {
	method, path, _ := strings.Cut(field.Tag.Get("call"), " ")
	authorityName, scope, _ := strings.Cut(field.Tag.Get("may"), " ")
	minAuthority, ok := authorities[authorityName]
	if !ok {
		panic("api: unknown authority " + authorityName)
	}
	spec := Spec{
		ID:          strings.ToLower(field.Name[:1]) + field.Name[1:],
		Chapter:     chapter,
		Method:      method,
		Path:        Base + path,
		Permission:  Permission{minAuthority, scope},
		Summary:     field.Tag.Get("doc"),
		Description: field.Tag.Get("more"),
	}
	for rule := range strings.FieldsSeq(field.Tag.Get("is")) {
		spec.setOption(strings.Cut(rule, "="))
	}
	switch before, after, hasPlaceholder := strings.Cut(spec.Summary, "*"); {
	case region:
		verb := 1 + strings.IndexFunc(field.Name[1:], unicode.IsUpper)
		spec.ID = spec.ID[:verb] + "Region" + spec.ID[verb:]
		spec.Summary = before + "the region" + after
		spec.MinAuthority, spec.CallsExternalHost = Operator, false // the operator's outbound requests are not rate limited
	case hasPlaceholder:
		spec.Path = OrganizationsPath + "/:id" + path
		spec.Summary = before + "an organization" + after
	}
	return spec
}

func (s *Spec) setOption(name, value string, _ bool) {
	switch name {
	case "made":
		s.Creates = true
	case "status":
		s.Status = parseInts(value)[0]
	case "media":
		s.MediaType = value
	case "query":
		s.FromQuery = true
	case "large":
		s.Large = true
	case "slow":
		s.Slow = true
	case "waits":
		s.LongRunning = true
	case "asks-others":
		s.CallsExternalHost = true
	case "optional-body":
		s.OptionalBody = true
	case "after-move":
		s.AfterMove = true
	case "refuses":
		s.ErrorStatuses = parseInts(value)
	default:
		panic(fmt.Sprintf("api: operation %s has unknown option %q", s.ID, name))
	}
}

func parseInts(text string) (all []int) {
	for word := range strings.SplitSeq(text, "|") {
		number, err := strconv.Atoi(word)
		if err != nil {
			panic(err)
		}
		all = append(all, number)
	}
	return all
}

// Method is the signature of a service method that implements an operation.
type Method[In, Out any] = func(context.Context, Call, In) (Out, error)

// Handler pairs an operation with the service method that implements it.
type Handler struct {
	Spec
	method any // a Method with the operation's In and Out types
	// Run executes the operation without requiring the caller to know its request and response types. The read callback
	// receives a pointer to an empty request and must fill it in. Run returns a pointer to the response.
	Run func(ctx context.Context, call Call, read func(in any) error) (out any, err error)
}

// Bind returns a Handler that runs operation o with the given method.
//
//go:noinline
func Bind[In, Out any](o Operation[In, Out], method Method[In, Out]) Handler {
	return Handler{o.Spec, method, func(ctx context.Context, call Call, read func(any) error) (any, error) {
		in, out := new(In), new(Out)
		err := read(in)
		if err == nil {
			*out, err = method(ctx, call, *in)
		}
		return out, err
	}}
}

// Runner provides the handlers of operations.
type Runner interface {
	// Authorize returns the handler of an operation, or an error if the caller is not allowed to run it.
	Authorize(operation Spec, call Call) (Handler, error)
}

// Run checks the caller's permission and then runs operation o.
//
//go:noinline
func Run[In, Out any](ctx context.Context, runner Runner, o Operation[In, Out], call Call, in In) (Out, error) {
	handler, err := runner.Authorize(o.Spec, call)
	if err != nil {
		return *new(Out), err
	}
	return handler.method.(Method[In, Out])(ctx, call, in)
}

// Download is a streamed response of arbitrary length. Its content is generated as it is sent.
type Download struct {
	Name  string // file name; empty if the response is not a file
	Write func(ctx context.Context, w io.WriteCloser) error
	Flush bool // whether to flush after every write
}

// NewFileDownload returns a Download for a file whose content is already in memory.
func NewFileDownload(name string, content []byte) Download {
	return Download{Name: name, Write: func(_ context.Context, w io.WriteCloser) error {
		_, err := w.Write(content)
		return err
	}}
}
