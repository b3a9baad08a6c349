package simulate

import (
	"fmt"
	"slices"
	"time"
)

// Dialect describes how an identity provider uses SCIM.
type Dialect struct {
	Name   string // name used on the command line
	Title  string // product name
	Quirks string // notable behavior that SCIM servers have to handle
	// Concurrency is the maximum number of concurrent requests. No IdP documents this number, so the values are
	// estimated from each IdP's traffic patterns.
	Concurrency int

	httpBehavior   httpBehavior
	connectionTest func(domain string) []probeStep
	users          userBehavior
	groups         *groupBehavior // nil if the IdP provisions only users
}

// SupportsGroups reports whether the IdP provisions groups.
func (d *Dialect) SupportsGroups() bool { return d.groups != nil }

// FindDialect returns the dialect with the given name.
func FindDialect(name string) (Dialect, bool) {
	all := Dialects()
	i := slices.IndexFunc(all, func(d Dialect) bool { return d.Name == name })
	if i < 0 {
		return Dialect{}, false
	}
	return all[i], true
}

// Dialects returns all supported dialects, with the most widely used first.
func Dialects() []Dialect {
	return []Dialect{
		entraDialect(), entraCompliantDialect(), oktaDialect(), oktaWizardDialect(), oneLoginDialect(),
		jumpCloudDialect(), googleDialect(), keycloakDialect(), authentikDialect(), auth0Dialect(),
		pingDialect(), pocketIDDialect(),
	}
}

const (
	mediaSCIM   = "application/scim+json"
	mediaJSON   = "application/json"
	charsetUTF8 = "; charset=utf-8"
)

// defaultHTTPBehavior returns the behavior that is assumed for IdPs that do not document their timeouts and retries.
func defaultHTTPBehavior(userAgent string) httpBehavior {
	return httpBehavior{
		userAgent:   userAgent,
		accept:      mediaSCIM,
		contentType: mediaSCIM,
		timeout:     30 * time.Second,
		maxAttempts: 4,
		retryDelay:  500 * time.Millisecond,
	}
}

// guidExternalID derives an external ID in GUID format from the seed and a key. Groups have negative keys.
func guidExternalID(seed uint64, key int) string {
	d := newRNG(seed, uint64(key))
	high, low := d.next(), d.next()
	return fmt.Sprintf("%08x-%04x-4%03x-a%03x-%012x", high>>32, high>>16&0xffff, high&0xfff, low>>52, low&0xffffffffffff)
}

func prefixedExternalID(prefix string) func(uint64, int) string {
	return func(seed uint64, key int) string {
		return fmt.Sprintf("%s%016x", prefix, newRNG(seed, uint64(key)).next())
	}
}

func newSchemasSetter(urns ...string) func(resource) {
	return func(r resource) { r["schemas"] = urns }
}

func entraDialect() Dialect {
	m := defaultHTTPBehavior("")
	m.contentType, m.spaceAsPlus = mediaSCIM+charsetUTF8, true
	return Dialect{
		Name: "entra", Title: "Microsoft Entra ID with the default settings of a new application", Concurrency: 16,
		Quirks:       "Capitalizes operation names and sends \"False\" as a string. Uses filtered paths to set new values. Omits the User-Agent header. Sends one PATCH request per membership change, and removes members by value. Looks up each resource before creating or updating it.",
		httpBehavior: m, connectionTest: entraProbeSteps,
		users: userBehavior{
			mapping: slices.Concat(identityAttrs(), []attribute{formattedNameAttr(), emailAttr("work")},
				profileAttrs(), employmentAttrs(), []attribute{managerAttr()}),
			externalID:   guidExternalID,
			encodeActive: asJSONBoolean,
			decorate:     decorateEntraUser,
			read:         readsByID,
			update:       patchEntraUser,
			find:         lookupStrategy{attr: "userName", operator: "eq", beforeCreate: true},
		},
		groups: &groupBehavior{
			find: lookupStrategy{
				attr: "displayName", operator: "eq", beforeCreate: true, query: []parameter{{"excludedAttributes", "members"}},
			},
			readsFirst: true, readQuery: []parameter{{"excludedAttributes", "members"}},
			create: newEntraGroupRequest, update: updateEntraGroup, batchSize: 100, requestPerMember: true,
		},
	}
}

func decorateEntraUser(r resource) {
	r["schemas"] = []string{userSchema, enterpriseSchema}
	r["meta"] = resource{"resourceType": "User"}
	r["roles"] = []any{}
}

func entraCompliantDialect() Dialect {
	d := entraDialect()
	d.Name = "entra-compliant"
	d.Title = "Microsoft Entra ID with aadOptscim062020 in the tenant URL"
	d.Quirks = "Uses lowercase operation names and JSON booleans. Sends updates with no path; the value is a single object keyed by dotted names and URNs. Uses filtered paths to remove members."
	d.users.update = patchEntraCompliantUser
	d.groups.update = updateEntraCompliantGroup
	return d
}

func oktaDialect() Dialect {
	return Dialect{
		Name: "okta", Title: "Okta, catalog application", Concurrency: 8,
		Quirks: "Sends a placeholder password for every new user. Uses PUT to update profiles, and PATCH without a path to change a user's status. Never deletes users. Includes the group name in every Group Push update. Imports one page at a time. Accepts Retry-After only in whole seconds.",
		httpBehavior: httpBehavior{
			userAgent:         "Okta SCIM Client 1.0.0",
			accept:            mediaSCIM,
			contentType:       mediaSCIM + charsetUTF8,
			alwaysContentType: true,
			headers:           []parameter{{"Accept-Charset", "utf-8"}, {"Accept-Encoding", "gzip,deflate"}},
			timeout:           60 * time.Second,
			maxAttempts:       10,
			retryDelay:        500 * time.Millisecond,
			throttleDelay:     5 * time.Minute,
		},
		connectionTest: oktaProbeSteps,
		users: userBehavior{
			mapping: slices.Concat(identityAttrs(), []attribute{emailAttr("work"), localeAttr()}, profileAttrs(),
				employmentAttrs()),
			externalID:   prefixedExternalID("00u"),
			encodeActive: asJSONBoolean,
			decorate:     decorateOktaUser,
			update:       updateOktaUser,
			find: lookupStrategy{
				attr: "userName", operator: "eq", beforeCreate: true, query: pageParams(1, 100), pageSize: 100,
			},
			neverDeletes: true,
			clears:       true,
			listsAll:     true,
		},
		groups: &groupBehavior{
			find: lookupStrategy{
				attr: "displayName", operator: "eq", beforeCreate: true, query: pageParams(1, 100), pageSize: 100,
			},
			create: newGroupRequestWithEmptyMembers, update: updateOktaGroup, batchSize: 100, listsAll: true,
		},
	}
}

func decorateOktaUser(r resource) {
	r["schemas"] = []string{userSchema, enterpriseSchema}
	r["groups"] = []any{}
	r["password"] = "1mz050nq"
}

func oktaWizardDialect() Dialect {
	d := oktaDialect()
	d.Name = "okta-wizard"
	d.Title = "Okta with an application created in the integration wizard"
	d.Quirks = "Makes every change, including deactivation, with a GET followed by a PUT. The PUT contains the entire user, or the entire group with all its members."
	d.users.update, d.users.read = replaceUser, readsByID
	d.groups.update, d.groups.readsFirst = replaceGroup, true
	return d
}

func oneLoginDialect() Dialect {
	m := defaultHTTPBehavior("")
	m.accept = mediaJSON
	m.contentType = mediaJSON
	m.spaceAsPlus = true
	return Dialect{
		Name: "onelogin", Title: "OneLogin, SCIM v2 with a JSON template", Concurrency: 8,
		Quirks:       "Sends booleans as strings and missing values as empty strings. Sends a null ID and SCIM 1 schema URNs. Uses the application/json content type. Leaves a trailing \"?\" in PUT URLs. Starts by listing all groups.",
		httpBehavior: m, connectionTest: oneLoginProbeSteps,
		users: userBehavior{
			mapping: slices.Concat(identityAttrs(), []attribute{emailAttr("work")}, profileAttrs(),
				employmentAttrs(), []attribute{managerAttr()}),
			externalID:   prefixedExternalID(""),
			encodeActive: asStringBoolean,
			sendsEmpty:   true,
			decorate:     decorateOneLoginUser,
			read:         readsByID,
			update:       replaceUserFromTemplate,
			clears:       true,
			find:         lookupStrategy{attr: "userName", operator: "eq", beforeCreate: true, pageSize: 100},
		},
		groups: &groupBehavior{
			find:      lookupStrategy{attr: "displayName", pageSize: 100},
			create:    newGroupRequestWithName,
			update:    updateOneLoginGroup,
			batchSize: 100,
			listsAll:  true,
		},
	}
}

func decorateOneLoginUser(r resource) {
	r["schemas"] = []string{"urn:scim:schemas:core:2.0", "urn:scim:schemas:extension:enterprise:2.0"}
	r["id"] = nil
}

func jumpCloudDialect() Dialect {
	return Dialect{
		Name: "jumpcloud", Title: "JumpCloud, custom SCIM", Concurrency: 8,
		Quirks:       "Tests the connection by creating and deleting a user and a group. Sends one operation per attribute. Adds members who are already in the group. Deactivates users before deleting them.",
		httpBehavior: defaultHTTPBehavior("JumpCloud"), connectionTest: jumpCloudProbeSteps,
		users: userBehavior{
			mapping:      slices.Concat(identityAttrs(), []attribute{emailAttr("work")}, profileAttrs(), employmentAttrs()),
			externalID:   prefixedExternalID("jc-"),
			encodeActive: asJSONBoolean,
			decorate:     newSchemasSetter(userSchema, enterpriseSchema),
			update:       patchUserByPath,
			find:         lookupStrategy{attr: "userName", operator: "eq", beforeCreate: true},
		},
		groups: &groupBehavior{
			find:   lookupStrategy{attr: "displayName", operator: "eq", beforeCreate: true},
			create: newGroupRequestWithEmptyMembers, update: updateJumpCloudGroup, batchSize: 100,
		},
	}
}

func googleDialect() Dialect {
	return Dialect{
		Name: "google", Title: "Google Workspace with a catalog application", Concurrency: 4,
		Quirks:       "Provisions only users, not groups.",
		httpBehavior: defaultHTTPBehavior("Google-Auto-Provisioning"), connectionTest: googleProbeSteps,
		users: userBehavior{
			mapping:      slices.Concat(identityAttrs(), []attribute{emailAttr("work")}, profileAttrs()),
			externalID:   prefixedExternalID("1"),
			encodeActive: asJSONBoolean,
			decorate:     newSchemasSetter(userSchema),
			update:       patchUserByPath,
			find:         lookupStrategy{attr: "userName", operator: "eq", beforeCreate: true},
		},
	}
}

func keycloakDialect() Dialect {
	return Dialect{
		Name: "keycloak", Title: "Keycloak with a SCIM client extension", Concurrency: 8,
		Quirks: "Creates resources without looking them up first. Sends \"true\" as a string in PATCH requests. Uses relative references for members, and replaces all members at once. Times out after 5 seconds and makes up to ten attempts.",
		httpBehavior: httpBehavior{
			userAgent: "Apache-HttpClient/4.5.14 (Java/21)", accept: mediaSCIM, contentType: mediaSCIM, spaceAsPlus: true,
			timeout: 5 * time.Second, maxAttempts: 10, retryDelay: 500 * time.Millisecond, ignoresRetryAfter: true,
		},
		connectionTest: serviceProviderConfigProbeSteps,
		users: userBehavior{
			mapping:      slices.Concat(identityAttrs(), []attribute{emailAttr("work")}),
			externalID:   guidExternalID,
			encodeActive: asJSONBoolean,
			decorate:     newSchemasSetter(userSchema),
			update:       updateKeycloakUser,
			find:         lookupStrategy{attr: "userName", pageSize: 100},
		},
		groups: &groupBehavior{
			find:               lookupStrategy{attr: "displayName", pageSize: 100},
			create:             newGroupRequestWithMemberRefs,
			createsWithMembers: true,
			update:             updateKeycloakGroup,
			batchSize:          100,
		},
	}
}

func authentikDialect() Dialect {
	m := defaultHTTPBehavior("goauthentik.io")
	m.accept, m.contentType = "*/*", mediaJSON
	return Dialect{
		Name: "authentik", Title: "authentik, SCIM provider", Concurrency: 8,
		Quirks:       "Reads ServiceProviderConfig first to find out which features are supported. Sends email addresses of type \"other\". Looks up resources only after a 409 response. Includes \"schemas\" in PATCH values. Checks a group's current members before adding new ones, and sends one operation per member.",
		httpBehavior: m, connectionTest: serviceProviderConfigProbeSteps,
		users: userBehavior{
			mapping:      slices.Concat(identityAttrs(), []attribute{formattedNameAttr(), emailAttr("other")}),
			externalID:   guidExternalID,
			encodeActive: asJSONBoolean,
			decorate:     newSchemasSetter(userSchema),
			update:       replaceUser,
			find:         lookupStrategy{attr: "userName", operator: "eq"},
		},
		groups: &groupBehavior{
			find:       lookupStrategy{attr: "displayName", operator: "eq"},
			readsFirst: true,
			create:     newGroupRequestWithExternalID,
			update:     updateAuthentikGroup,
		},
	}
}

func auth0Dialect() Dialect {
	return Dialect{
		Name: "auth0", Title: "Auth0 with an outbound SCIM event stream", Concurrency: 8,
		Quirks: "Times out after 1.5 seconds and retries once after 250 ms, ignoring Retry-After. If the retry fails, redelivers the event later. Finds users only by externalId. Does not provision groups. Sends Content-Type on requests without a body.",
		httpBehavior: httpBehavior{
			userAgent:         "node",
			accept:            mediaSCIM,
			contentType:       mediaSCIM,
			alwaysContentType: true,
			timeout:           1500 * time.Millisecond,
			maxAttempts:       2,
			retryDelay:        250 * time.Millisecond,
			ignoresRetryAfter: true,
		},
		connectionTest: auth0ProbeSteps,
		users: userBehavior{
			mapping:      slices.Concat(identityAttrs(), []attribute{formattedNameAttr(), emailAttr("work")}, profileAttrs()),
			externalID:   prefixedExternalID("auth0|"),
			encodeActive: asJSONBoolean,
			decorate:     newSchemasSetter(userSchema),
			read:         readsByLookup,
			update:       replaceUser,
			clears:       true,
			find:         lookupStrategy{attr: "externalId", operator: "eq"},
		},
	}
}

func pingDialect() Dialect {
	return Dialect{
		Name: "ping", Title: "PingFederate, SCIM provisioner", Concurrency: 4,
		Quirks:       "Capitalizes filter operators. Uses PUT for all updates. Finds a group by listing all groups.",
		httpBehavior: defaultHTTPBehavior("PingFederate"), connectionTest: pingProbeSteps,
		users: userBehavior{
			mapping:      slices.Concat(identityAttrs(), []attribute{emailAttr("work")}, profileAttrs(), employmentAttrs()),
			externalID:   prefixedExternalID(""),
			encodeActive: asJSONBoolean,
			decorate:     newSchemasSetter(userSchema, enterpriseSchema),
			update:       replaceUser,
			clears:       true,
			find:         lookupStrategy{attr: "userName", operator: "Eq", beforeCreate: true},
		},
		groups: &groupBehavior{
			find:      lookupStrategy{attr: "displayName", beforeCreate: true, pageSize: 100},
			create:    newGroupRequestWithEmptyMembers,
			update:    replaceGroup,
			batchSize: 100,
		},
	}
}

func pocketIDDialect() Dialect {
	return Dialect{
		Name: "pocket-id", Title: "Pocket ID", Concurrency: 1,
		Quirks:       "Before each cycle, reads all resources in pages of 1,000. Matches resources by externalId and updates them with PUT. The real product deletes all unknown resources, but the simulator deletes only the ones that it created.",
		httpBehavior: defaultHTTPBehavior("pocket-id"), connectionTest: pocketIDProbeSteps,
		users: userBehavior{
			mapping:      slices.Concat(identityAttrs(), []attribute{emailAttr("work")}),
			externalID:   guidExternalID,
			encodeActive: asJSONBoolean,
			decorate:     newSchemasSetter(userSchema),
			update:       replaceUser,
			find:         lookupStrategy{attr: "externalId", pageSize: 1000},
			listsAll:     true,
		},
		groups: &groupBehavior{
			find:               lookupStrategy{attr: "externalId", pageSize: 1000},
			create:             newGroupRequestWithMembers,
			createsWithMembers: true,
			update:             replaceGroup,
			listsAll:           true,
		},
	}
}
