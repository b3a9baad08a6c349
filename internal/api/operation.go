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
var Do, rows = describe()

// Rows lists the operations of the API.
func Rows() []Row { return rows }

// Operation is one of the API. In is what is sent, as a body or a query, and Out what is answered. It has no methods of its own: every
// package that mentions Do would compile them for all operations.
type Operation[In, Out any] struct {
	Row
	_ [0]*In
	_ [0]*Out
}

// Row is what there is to say of an operation.
type Row struct {
	ID      string // createRole
	Chapter string // of the OpenAPI document
	Method  string
	Path    string // /api/v1/roles/:role
	Need
	Summary     string
	Description string
	In, Out     reflect.Type

	Made       bool
	Status     int // of success; 0: as it follows from the rest
	Media      string
	FromQuery  bool
	Large      bool
	Waits      bool
	AsksOthers bool
	AfterMove  bool
	Refusals   []int
}

// May reports whether somebody may run the operation, where they act.
func (r Row) May(caller Caller) bool { return caller.May(r.Need) }

// Address returns method and path of the operation, about an organization and something in it.
func (r Row) Address(organization, id string) string {
	path := strings.Replace(r.Path, OrganizationsPath+"/:id", OrganizationsPath+"/"+organization, 1)
	if before, after, named := strings.Cut(path, "/:"); named {
		_, below, _ := strings.Cut(after+"/", "/")
		path = strings.TrimSuffix(before+"/"+id+"/"+below, "/")
	}
	return r.Method + " " + path
}

// Base is where the API is, and OrganizationsPath where all that belongs to an organization is, below its id.
const (
	Base              = "/api/v1"
	OrganizationsPath = Base + "/organizations"
)

var authorities = map[string]Authority{
	"": 0, "person": Person, "break-glass": BreakGlass, "administrator": Administrator, "owner": Owner, "operator": Operator,
}

// describe fills in the rows of all operations from their tags.
func describe() (*Operations, []Row) {
	all := new(Operations)
	var rows []Row
	var fill func(of reflect.Value, chapter string, region bool)
	fill = func(of reflect.Value, chapter string, region bool) {
		for i := range of.NumField() {
			field := of.Type().Field(i)
			if field.Tag.Get("call") == "" {
				fill(of.Field(i), field.Tag.Get("chapter"), region || field.Name == "Region")
				continue
			}
			row := rowOf(&field, chapter, region)
			row.In, row.Out = field.Type.Field(1).Type.Elem().Elem(), field.Type.Field(2).Type.Elem().Elem()
			of.Field(i).Field(0).Set(reflect.ValueOf(row))
			rows = append(rows, row)
		}
	}
	fill(reflect.ValueOf(all).Elem(), "", false)
	return all, rows
}

func rowOf(field *reflect.StructField, chapter string, region bool) Row {
	method, path, _ := strings.Cut(field.Tag.Get("call"), " ")
	may, right, _ := strings.Cut(field.Tag.Get("may"), " ")
	least, known := authorities[may]
	if !known {
		panic("api: nobody is " + may)
	}
	r := Row{
		ID: strings.ToLower(field.Name[:1]) + field.Name[1:], Chapter: chapter, Method: method, Path: Base + path, Need: Need{least, right},
		Summary: field.Tag.Get("doc"), Description: field.Tag.Get("more"),
	}
	for rule := range strings.FieldsSeq(field.Tag.Get("is")) {
		r.rule(strings.Cut(rule, "="))
	}
	switch before, after, both := strings.Cut(r.Summary, "*"); {
	case region:
		verb := 1 + strings.IndexFunc(field.Name[1:], unicode.IsUpper)
		r.ID, r.Summary = r.ID[:verb]+"Region"+r.ID[verb:], before+"the region"+after
		r.Least, r.AsksOthers = Operator, false // the operator may ask as often as necessary
	case both:
		r.Path, r.Summary = OrganizationsPath+"/:id"+path, before+"an organization"+after
	}
	return r
}

func (r *Row) rule(word, value string, _ bool) {
	switch word {
	case "made":
		r.Made = true
	case "status":
		r.Status = numbers(value)[0]
	case "media":
		r.Media = value
	case "query":
		r.FromQuery = true
	case "large":
		r.Large = true
	case "waits":
		r.Waits = true
	case "asks-others":
		r.AsksOthers = true
	case "after-move":
		r.AfterMove = true
	case "refuses":
		r.Refusals = numbers(value)
	default:
		panic(fmt.Sprintf("api: %s is %q", r.ID, word))
	}
}

func numbers(text string) (all []int) {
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
type Method[In, Out any] = func(context.Context, At, In) (Out, error)

// Bound is an operation with the method that runs it, of whichever service.
type Bound struct {
	Row
	method any // a Method of the operation's types
	// Run is for callers that do not know the types: read gets a pointer to what is sent, and out is one to what is answered.
	Run func(ctx context.Context, at At, read func(in any) error) (out any, err error)
}

// Bind binds an operation to the method that runs it.
func Bind[In, Out any](o Operation[In, Out], method Method[In, Out]) Bound {
	return Bound{o.Row, method, func(ctx context.Context, at At, read func(any) error) (any, error) {
		in, out := new(In), new(Out)
		err := read(in)
		if err == nil {
			*out, err = method(ctx, at, *in)
		}
		return out, err
	}}
}

// Runner has the methods of operations.
type Runner interface {
	// Bound returns an operation with its method, if the caller may have it run there.
	Bound(operation Row, at At) (Bound, error)
}

// Run does what is asked if the caller may have it done.
func Run[In, Out any](ctx context.Context, by Runner, o Operation[In, Out], at At, in In) (Out, error) {
	bound, err := by.Bound(o.Row, at)
	if err != nil {
		return *new(Out), err
	}
	return bound.method.(Method[In, Out])(ctx, at, in)
}

// Download is an answer of any length, which is made while it is sent.
type Download struct {
	Name  string // of the file; "": it is none
	Write func(ctx context.Context, to io.WriteCloser) error
	Flush bool // each write is sent at once
}

// FileOf is the Download of what is there already.
func FileOf(name string, content []byte) Download {
	return Download{Name: name, Write: func(_ context.Context, to io.WriteCloser) error {
		_, err := to.Write(content)
		return err
	}}
}
