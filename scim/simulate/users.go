package simulate

// userBehavior describes how an IdP provisions users.
type userBehavior struct {
	mapping      []attribute
	externalID   func(seed uint64, key int) string
	encodeActive func(bool) any // encodes the active flag for POST and PUT
	sendsEmpty   bool           // attributes without a value are sent as ""
	decorate     func(resource) // adds unmapped fields, such as "schemas", to POST and PUT bodies
	find         lookupStrategy
	read         readMode
	update       func(userChange) []request
	neverDeletes bool // users are never deleted
	clears       bool // attributes that become empty are cleared on the server
	listsAll     bool // each cycle starts by listing all users
}

// lookupStrategy describes how an IdP checks whether a resource already exists.
type lookupStrategy struct {
	attr         string      // the attribute to compare
	operator     string      // filter operator; if empty, the whole list is read instead
	query        []parameter // additional query parameters
	beforeCreate bool        // run the lookup before every create request, not only after a conflict or a failed attempt
	pageSize     int         // page size for list requests
}

// newFilterRequest returns a request that looks up a value using a filter. l.operator must be set.
func (l *lookupStrategy) newFilterRequest(path, value string) request {
	r := newGet(path, l.query...)
	filter := parameter{"filter", l.attr + " " + l.operator + " " + quote(value)}
	r.query = append([]parameter{filter}, r.query...)
	return r
}

// readMode specifies how an IdP reads a user before updating it.
type readMode int

const (
	readsNothing readMode = iota
	readsByID
	readsByLookup
)

// userChange describes an update of a user from its last known values to the desired values.
type userChange struct {
	behavior      *userBehavior
	id            string
	after, before attrValues
}

// buildUserBody returns the body of a POST or PUT request for a user with the given values.
func (ub *userBehavior) buildUserBody(v attrValues) resource {
	r := make(resource)
	for i := range ub.mapping {
		a := &ub.mapping[i]
		value := v[a.path()]
		switch {
		case a.isActiveFlag():
			a.set(r, ub.encodeActive(value == "true"))
		case value != "" || ub.sendsEmpty:
			a.set(r, value)
		}
	}
	ub.decorate(r)
	return r
}

func (u *userChange) changedAttrs() []attribute {
	return changedAttrs(u.behavior.mapping, u.after, u.before)
}

func (u *userChange) newValue(a *attribute) string { return u.after[a.path()] }

// asJSONBoolean and asStringBoolean encode b as a JSON boolean and as a string, respectively.
func asJSONBoolean(b bool) any { return b }

func asStringBoolean(b bool) any {
	if b {
		return "true"
	}
	return "false"
}

// replaceUser sends the whole user in a PUT request.
func replaceUser(u userChange) []request {
	user := u.behavior.buildUserBody(u.after)
	user["id"] = u.id
	return []request{newPut(userPath(u.id), user)}
}

// replaceUserFromTemplate is like replaceUser, but imitates OneLogin's template engine. OneLogin does not fill in the
// ID, and leaves a trailing "?" in the URL.
func replaceUserFromTemplate(u userChange) []request {
	r := newPut(userPath(u.id), u.behavior.buildUserBody(u.after))
	r.suffix = "?"
	return []request{r}
}

// patchUserByPath sends one PATCH operation for each changed attribute. It encodes booleans as JSON booleans.
func patchUserByPath(u userChange) []request {
	var ops []operation
	for _, a := range u.changedAttrs() {
		switch value := u.newValue(&a); {
		case a.isActiveFlag():
			ops = append(ops, operation{"replace", a.path(), value == "true"})
		case value == "":
			ops = append(ops, operation{Op: "remove", Path: a.path()})
		default:
			ops = append(ops, operation{"replace", a.path(), value})
		}
	}
	return []request{newPatch(userPath(u.id), ops...)}
}

// patchEntraUser imitates Entra without the aadOptscim062020 flag. It sends one operation per attribute, capitalizes
// the operation names, and sends booleans as strings.
func patchEntraUser(u userChange) []request {
	var ops []operation
	for _, a := range u.changedAttrs() {
		path, value := entraPath(&a), u.newValue(&a)
		switch old := u.before[a.path()]; {
		case a.isActiveFlag() && value == "true":
			ops = append(ops, operation{"Replace", path, "True"})
		case a.isActiveFlag():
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

// patchEntraCompliantUser imitates Entra with the aadOptscim062020 flag, which makes Entra use lowercase operation
// names and JSON booleans. It sends separate operations for the status, the manager, each filtered path, and each added
// or removed value. All other changes are combined in one operation without a path.
func patchEntraCompliantUser(u userChange) []request {
	var ops []operation
	combined := make(resource)
	for _, a := range u.changedAttrs() {
		path, value := entraPath(&a), u.newValue(&a)
		switch old := u.before[a.path()]; {
		case a.isActiveFlag():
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

// entraPath returns the PATCH path that Entra uses for an attribute. For the manager, the path has no sub-attribute,
// because Entra sends the ID as a plain string.
func entraPath(a *attribute) string {
	if a.name == "manager" {
		parent := attribute{schema: a.schema, name: a.name}
		return parent.path()
	}
	return a.path()
}

// updateOktaUser uses PATCH for the status and PUT for the profile.
func updateOktaUser(u userChange) []request {
	var requests []request
	profileChanged := false
	for _, a := range u.changedAttrs() {
		if !a.isActiveFlag() {
			profileChanged = true
			continue
		}
		status := resource{"active": u.newValue(&a) == "true"}
		requests = append(requests, newPatch(userPath(u.id), operation{Op: "replace", Value: status}))
	}
	if profileChanged {
		requests = append(requests, replaceUser(u)...)
	}
	return requests
}

// updateKeycloakUser replaces the user with PUT. If only the status changed, it uses PATCH instead and encodes the
// status as a string.
func updateKeycloakUser(u userChange) []request {
	if attrs := u.changedAttrs(); len(attrs) == 1 && attrs[0].isActiveFlag() {
		return []request{
			newPatch(userPath(u.id), operation{"replace", "active", asStringBoolean(u.newValue(&attrs[0]) == "true")}),
		}
	}
	return replaceUser(u)
}
