package console

import (
	"slices"
	"strings"

	"domicile/admin"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/service/disclosure"
)

// Operation is the part of an API operation that pages need: its permission check and its endpoint.
type Operation interface {
	Allows(api.Caller) bool
	Needs() api.Permission
	Endpoint(organization, id string) string
	IsSlow() bool
}

// anyCaller allows every caller with any access. A page that requires it must check what it shows.
type anyCaller struct{}

func (anyCaller) Allows(caller api.Caller) bool { return caller.Authority != 0 }
func (anyCaller) Needs() api.Permission         { return api.Permission{MinAuthority: api.Person} }
func (anyCaller) Endpoint(_, _ string) string   { return "" }
func (anyCaller) IsSlow() bool                  { return false }

// anyOf allows a caller who may run one of the operations. A refusal names the permission of the last one.
type anyOf []Operation

func (all anyOf) Allows(caller api.Caller) bool {
	return slices.ContainsFunc(all, func(op Operation) bool { return op.Allows(caller) })
}

func (all anyOf) Needs() api.Permission                   { return all[len(all)-1].Needs() }
func (all anyOf) Endpoint(organization, id string) string { return all[0].Endpoint(organization, id) }
func (all anyOf) IsSlow() bool                            { return slices.ContainsFunc(all, Operation.IsSlow) }

// forStaff limits an operation to the operator and to console links. With an operation that reads, it shows them a page of settings
// that the organization's own callers see only if they can change it.
func forStaff(op api.Spec) Operation {
	op.MinAuthority = api.Operator
	return op
}

// withReceivedValues limits an operation to the callers who may see what an identity provider has sent.
type withReceivedValues struct{ Operation }

func (op withReceivedValues) Allows(caller api.Caller) bool {
	return op.Operation.Allows(caller) && !disclosure.HidesReceivedValues(caller)
}

func (req *Request) mayRunAll(all ...Operation) bool {
	return !slices.ContainsFunc(all, func(op Operation) bool { return !op.Allows(req.Caller) })
}

// Authorize returns nil if the caller may run the operation. Otherwise, the error names what the caller lacks.
func (req *Request) Authorize(op Operation) error {
	if op.Allows(req.Caller) {
		return nil
	}
	if err := admin.CheckPermission(req.NewCall(), op.Needs()); err != nil {
		return err
	}
	if _, ok := op.(withReceivedValues); ok {
		return disclosure.CheckReceivedValues(req.Caller)
	}
	return directory.Errorf(directory.KindForbidden, "", "your role does not allow this action")
}

// Access implements ui.Access for a caller.
type Access struct{ Caller *api.Caller }

// CanOpen reports whether the caller may open a path. Paths outside the console are allowed.
func (a Access) CanOpen(path string) bool {
	page := FindPage(path)
	return page == nil || page.Requires.Allows(*a.Caller)
}

// CanSubmit reports whether the page at a path has the action, and the caller may use it. Paths outside the console are allowed.
func (a Access) CanSubmit(path, action string) bool {
	page := FindPage(path)
	if page == nil {
		return true
	}
	button, ok := page.Actions[action]
	return ok && page.Requires.Allows(*a.Caller) && button.Requires.Allows(*a.Caller)
}

// CanOnlyRead reports whether the page at a path has actions, and the caller may use none of them.
func (a Access) CanOnlyRead(path string) bool {
	page := FindPage(path)
	if page == nil {
		return false
	}
	for _, button := range page.Actions {
		if button.Requires.Allows(*a.Caller) {
			return false
		}
	}
	return len(page.Actions) > 0
}

// FindPage returns the page that has a URL path, or that offers the file at it. It returns nil if there is none.
func FindPage(path string) *Page {
	all, root := RegionPages, RootURL("")
	if rest, ok := strings.CutPrefix(path, organizationsRoot); ok {
		slug, _, _ := strings.Cut(rest, "/")
		all, root = OrganizationPages, organizationsRoot+slug
	}
	relative, ok := strings.CutPrefix(path, root)
	relative = strings.TrimSuffix(strings.TrimSuffix(relative, ".csv"), ".zip")
	for i := range all {
		if ok && all[i].matchesPath(relative) {
			return &all[i]
		}
	}
	return nil
}

// matchesPath reports whether a path matches p.Path. The placeholder :id matches any single segment.
func (p *Page) matchesPath(path string) bool {
	prefix, hasID := strings.CutSuffix(p.Path, ":id")
	id, hasPrefix := strings.CutPrefix(path, prefix)
	return path == p.Path || hasID && hasPrefix && id != "" && !strings.Contains(id, "/")
}

// IsReadOnly reports whether the caller has only permissions to read.
func IsReadOnly(caller api.Caller) bool {
	changes := func(permission string) bool { return !strings.HasSuffix(permission, ":read") }
	return len(caller.Permissions) > 0 && !slices.ContainsFunc(caller.Permissions, changes)
}
