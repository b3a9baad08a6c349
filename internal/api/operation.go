package api

import (
	"context"
	"fmt"
	"io"
	"reflect"
	"strconv"
	"strings"
	"unicode"
)

// Operations has a row for each thing that the API does. Its name is that of the field; its types say what is sent and answered, and the
// tags all else:
//
//	call   method and path below /api/v1
//	may    the least authority that may do it, and the right that a key has to have; without a right it is for any signed-in person, by their
//	       session, and without the tag for everybody
//	doc    what it does. * stands for whose it is, where each organization and the region have the same: then both are there
//	more   what else there is to know
//	is     made, its answer has what was made, at an address of its own; status, of success, where it is another than usual; media, of an answer
//	       that is no JSON; query, what is sent stands in the query, also of a POST; large, lists thousands of ids or carries a document; waits,
//	       may answer long after it was asked; asks-others, makes the region ask a host that the caller names; refuses, statuses besides
//	       those that every operation of its kind has; after-move, is also answered for an organization that has left
type Operations struct {
	RegionOperations        `chapter:"Region"`
	ApplicationOperations   `chapter:"Applications"`
	RoleOperations          `chapter:"Roles"`
	OrganizationOperations  `chapter:"Organizations"`
	BrandOperations         `chapter:"Organizations"`
	KeyOperations           `chapter:"Keys"`
	TokenOperations         `chapter:"SCIM tokens"`
	ClientOperations        `chapter:"SCIM clients"`
	SchemaOperations        `chapter:"SCIM schemas"`
	SyncLogOperations       `chapter:"Sync log"`
	EventOperations         `chapter:"Events"`
	WebhookOperations       `chapter:"Webhooks"`
	AuditOperations         `chapter:"Audit"`
	ResidencyOperations     `chapter:"Residency"`
	UserOperations          `chapter:"Users"`
	AttributeOperations     `chapter:"Attributes"`
	ReferenceOperations     `chapter:"Reference ids"`
	AccessOperations        `chapter:"Access"`
	LossOperations          `chapter:"Losses"`
	RecoveryOperations      `chapter:"Recovery"`
	MoveOperations          `chapter:"Moves"`
	ImportOperations        `chapter:"Imports"`
	TeamOperations          `chapter:"Teams"`
	SessionOperations       `chapter:"Sessions"`
	LinkOperations          `chapter:"Links"`
	ConnectionOperations    `chapter:"Connections"`
	RequestOperations       `chapter:"Connection requests"`
	DirectorySyncOperations `chapter:"Directory sync"`
	DomainOperations        `chapter:"Domains"`
	OwnOperations           `chapter:"Session"`

	Region struct { // what the region has as each organization does
		EventOperations   `chapter:"Events"`
		WebhookOperations `chapter:"Webhooks"`
	}

	Meta struct {
		GetOpenAPI Operation[None, map[string]any] `call:"GET /openapi.json" doc:"Get this document"`
	} `chapter:"Meta"`
}

// Do has the operations of the API by their names, as in api.Do.CreateRole.
var Do, specs = buildOperations()

// Specs lists the operations of the API.
func Specs() []Spec { return specs }

// Operation is one of the API. In is what is sent, as a body or a query, and Out what is answered. It has no methods of its own: every
// package that mentions Do would compile them for all operations.
type Operation[In, Out any] struct {
	Spec
	_ [0]*In
	_ [0]*Out
}

// Spec is what there is to say of an operation.
type Spec struct {
	ID      string // createRole
	Chapter string // of the OpenAPI document
	Method  string
	Path    string // /api/v1/roles/:role
	Permission
	Summary     string
	Description string
	In, Out     reflect.Type

	Creates           bool
	Status            int // of success; 0: as it follows from the rest
	MediaType         string
	FromQuery         bool
	Large             bool
	LongRunning       bool
	CallsExternalHost bool
	AfterMove         bool
	ErrorStatuses     []int
}

// Allows reports whether somebody may run the operation, where they act.
func (s Spec) Allows(caller Caller) bool { return caller.Can(s.Permission) }

// Endpoint returns method and path of the operation, about an organization and something in it.
func (s Spec) Endpoint(organization, id string) string {
	path := strings.Replace(s.Path, OrganizationsPath+"/:id", OrganizationsPath+"/"+organization, 1)
	if before, after, hasParam := strings.Cut(path, "/:"); hasParam {
		_, rest, _ := strings.Cut(after+"/", "/")
		path = strings.TrimSuffix(before+"/"+id+"/"+rest, "/")
	}
	return s.Method + " " + path
}

// Base is where the API is, and OrganizationsPath where all that belongs to an organization is, below its id.
const (
	Base              = "/api/v1"
	OrganizationsPath = Base + "/organizations"
)

var authorities = map[string]Authority{
	"": 0, "person": Person, "break-glass": BreakGlass, "administrator": Administrator, "owner": Owner, "operator": Operator,
}

// buildOperations fills in the rows of all operations from their tags.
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

func parseSpec(field *reflect.StructField, chapter string, region bool) Spec {
	method, path, _ := strings.Cut(field.Tag.Get("call"), " ")
	authorityName, scope, _ := strings.Cut(field.Tag.Get("may"), " ")
	minAuthority, ok := authorities[authorityName]
	if !ok {
		panic("api: nobody is " + authorityName)
	}
	spec := Spec{
		ID: strings.ToLower(field.Name[:1]) + field.Name[1:], Chapter: chapter, Method: method, Path: Base + path, Permission: Permission{minAuthority, scope},
		Summary: field.Tag.Get("doc"), Description: field.Tag.Get("more"),
	}
	for rule := range strings.FieldsSeq(field.Tag.Get("is")) {
		spec.setOption(strings.Cut(rule, "="))
	}
	switch before, after, hasPlaceholder := strings.Cut(spec.Summary, "*"); {
	case region:
		verb := 1 + strings.IndexFunc(field.Name[1:], unicode.IsUpper)
		spec.ID, spec.Summary = spec.ID[:verb]+"Region"+spec.ID[verb:], before+"the region"+after
		spec.MinAuthority, spec.CallsExternalHost = Operator, false // the operator may ask as often as necessary
	case hasPlaceholder:
		spec.Path, spec.Summary = OrganizationsPath+"/:id"+path, before+"an organization"+after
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
	case "waits":
		s.LongRunning = true
	case "asks-others":
		s.CallsExternalHost = true
	case "after-move":
		s.AfterMove = true
	case "refuses":
		s.ErrorStatuses = parseInts(value)
	default:
		panic(fmt.Sprintf("api: %s is %q", s.ID, name))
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

// Method is how a service does what an operation asks for.
type Method[In, Out any] = func(context.Context, Call, In) (Out, error)

// Handler is an operation with the method that runs it, of whichever service.
type Handler struct {
	Spec
	method any // a Method of the operation's types
	// Run is for callers that do not know the types: read gets a pointer to what is sent, and out is one to what is answered.
	Run func(ctx context.Context, call Call, read func(in any) error) (out any, err error)
}

// Bind binds an operation to the method that runs it.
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

// Runner has the methods of operations.
type Runner interface {
	// Authorize returns an operation with its method, if the caller may have it run there.
	Authorize(operation Spec, call Call) (Handler, error)
}

// Run does what is asked if the caller may have it done.
func Run[In, Out any](ctx context.Context, runner Runner, o Operation[In, Out], call Call, in In) (Out, error) {
	handler, err := runner.Authorize(o.Spec, call)
	if err != nil {
		return *new(Out), err
	}
	return handler.method.(Method[In, Out])(ctx, call, in)
}

// Download is an answer of any length, which is made while it is sent.
type Download struct {
	Name  string // of the file; "": it is none
	Write func(ctx context.Context, w io.WriteCloser) error
	Flush bool // each write is sent at once
}

// NewFileDownload is the Download of what is there already.
func NewFileDownload(name string, content []byte) Download {
	return Download{Name: name, Write: func(_ context.Context, w io.WriteCloser) error {
		_, err := w.Write(content)
		return err
	}}
}
