package simulate

// userBehavior are how a provider handles users.
type userBehavior struct {
	mapping      []attribute
	externalID   func(seed uint64, key int) string
	encodeActive func(bool) any // the boolean, as a whole user carries it
	sendsEmpty   bool           // attributes without a value are sent as ""
	decorate     func(resource) // what stands around the mapped attributes of a whole user
	find         lookup
	read         readMode
	update       func(userChange) []request
	neverDeletes bool // users are never deleted
	clears       bool // an attribute that loses its value loses it at the server, too
	listsAll     bool // every cycle begins with a walk through all users
}

// lookup is how a provider finds out whether an object is there already.
type lookup struct {
	attr         string      // the attribute that is compared
	operator     string      // in a filter; empty: no filter, the whole list is read
	query        []parameter // goes along
	beforeCreate bool        // asked before every create; otherwise only when a create was refused or cut off
	pageSize     int         // page size of lists
}

// filterRequest is the request that looks one value up; not for providers that read the list.
func (l *lookup) filterRequest(path, value string) request {
	r := newGet(path, l.query...)
	filter := parameter{"filter", l.attr + " " + l.operator + " " + quote(value)}
	r.query = append([]parameter{filter}, r.query...)
	return r
}

// readMode is what a provider reads of an object before it changes it.
type readMode int

const (
	readsNothing readMode = iota
	readsByID
	readsByLookup
)

// userChange is a user that has to be brought from what the provider believes to what it wants.
type userChange struct {
	behavior      *userBehavior
	id            string
	after, before values
}

// fullUser is the user as a POST or PUT carries it.
func (h *userBehavior) fullUser(v values) resource {
	r := make(resource)
	for i := range h.mapping {
		a := &h.mapping[i]
		value := v[a.path()]
		switch {
		case a.isActive():
			a.set(r, h.encodeActive(value == "true"))
		case value != "" || h.sendsEmpty:
			a.set(r, value)
		}
	}
	h.decorate(r)
	return r
}

func (u *userChange) changedAttrs() []attribute {
	return changedAttrs(u.behavior.mapping, u.after, u.before)
}

func (u *userChange) value(a *attribute) string { return u.after[a.path()] }

// A boolean, as people and as JSON have it.
func jsonBoolean(b bool) any { return b }

func stringBoolean(b bool) any {
	if b {
		return "true"
	}
	return "false"
}

// replaceUser sends the whole user.
func replaceUser(u userChange) []request {
	user := u.behavior.fullUser(u.after)
	user["id"] = u.id
	return []request{newPut(userPath(u.id), user)}
}

// replaceUserFromTemplate is replaceUser from a template that knows no id, with the question mark that its engine leaves behind.
func replaceUserFromTemplate(u userChange) []request {
	r := newPut(userPath(u.id), u.behavior.fullUser(u.after))
	r.suffix = "?"
	return []request{r}
}

// patchByPath sends one operation for each attribute, with real booleans.
func patchByPath(u userChange) []request {
	var ops []operation
	for _, a := range u.changedAttrs() {
		switch value := u.value(&a); {
		case a.isActive():
			ops = append(ops, operation{"replace", a.path(), value == "true"})
		case value == "":
			ops = append(ops, operation{Op: "remove", Path: a.path()})
		default:
			ops = append(ops, operation{"replace", a.path(), value})
		}
	}
	return []request{newPatch(userPath(u.id), ops...)}
}

// patchEntraUser is Entra without the flag: capitalized operations, one each, and strings for booleans.
func patchEntraUser(u userChange) []request {
	var ops []operation
	for _, a := range u.changedAttrs() {
		path, value := entraPath(&a), u.value(&a)
		switch old := u.before[a.path()]; {
		case a.isActive() && value == "true":
			ops = append(ops, operation{"Replace", path, "True"})
		case a.isActive():
			ops = append(ops, operation{"Replace", path, "False"})
		case value == "":
			ops = append(ops, operation{Op: "Remove", Path: path})
		case old == "":
			ops = append(ops, operation{"Add", path, value})
		default:
			ops = append(ops, operation{"Replace", path, value})
		}
	}
	return []request{newPatch(userPath(u.id), ops...)}
}

// patchEntraCompliantUser is Entra with aadOptscim062020: lower case, real booleans, filtered paths by themselves and all else as
// the keys of one object without a path.
func patchEntraCompliantUser(u userChange) []request {
	var ops []operation
	combined := make(resource)
	for _, a := range u.changedAttrs() {
		path, value := entraPath(&a), u.value(&a)
		switch old := u.before[a.path()]; {
		case a.isActive():
			ops = append(ops, operation{"replace", path, value == "true"})
		case value == "":
			ops = append(ops, operation{Op: "remove", Path: path})
		case old == "" || a.name == "manager":
			ops = append(ops, operation{"add", path, value})
		case a.valueType != "":
			ops = append(ops, operation{"replace", path, value})
		default:
			combined[path] = value
		}
	}
	if len(combined) > 0 {
		ops = append(ops, operation{Op: "replace", Value: combined})
	}
	return []request{newPatch(userPath(u.id), ops...)}
}

// entraPath names the manager itself, whose id is sent as a bare string.
func entraPath(a *attribute) string {
	if a.name == "manager" {
		parent := attribute{schema: a.schema, name: a.name}
		return parent.path()
	}
	return a.path()
}

// updateOktaUser patches the status and puts the profile.
func updateOktaUser(u userChange) []request {
	var requests []request
	profileChanged := false
	for _, a := range u.changedAttrs() {
		if !a.isActive() {
			profileChanged = true
			continue
		}
		status := resource{"active": u.value(&a) == "true"}
		requests = append(requests, newPatch(userPath(u.id), operation{Op: "replace", Value: status}))
	}
	if profileChanged {
		requests = append(requests, replaceUser(u)...)
	}
	return requests
}

// updateKeycloakUser puts the user; where only the status changed it patches that, as a string.
func updateKeycloakUser(u userChange) []request {
	if attrs := u.changedAttrs(); len(attrs) == 1 && attrs[0].isActive() {
		return []request{newPatch(userPath(u.id), operation{"replace", "active", stringBoolean(u.value(&attrs[0]) == "true")})}
	}
	return replaceUser(u)
}
