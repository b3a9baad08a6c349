package guarantees

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

// identityModel records whom each user stands for, and what the product has received about them. All keys are user IDs.
type identityModel struct {
	// holders lists the person for whom a user was created, followed by those who got the user for one of the five causes.
	holders   map[string][]*person
	accounts  map[string][]*knownAccount
	everNamed map[string]map[string]bool // all current and former names, addresses and external IDs

	deletedBySCIM map[string]bool
	takenBack     map[string]bool
}

func newIdentityModel() identityModel {
	return identityModel{
		holders: map[string][]*person{}, accounts: map[string][]*knownAccount{}, everNamed: map[string]map[string]bool{},
		deletedBySCIM: map[string]bool{}, takenBack: map[string]bool{},
	}
}

// A knownAccount is an account that has signed in as a user, or that an owner has linked.
type knownAccount struct {
	*assertion
	person    *person
	state     accountState
	withdrawn bool // SCIM or an owner has since taken one of its names from the user
}

type accountState int

const (
	linked   accountState = iota
	retired               // its user was deleted, or its connection was changed or deleted
	unlinked              // a caller or another sign-in has said that it is not the user's
	unknown               // the product may or may not know it, for example after a restore without a copy
)

func (a *knownAccount) isRemembered() bool { return a.state == linked || a.state == retired }

func (a *knownAccount) hasSameID(sent *assertion) bool {
	return a.issuer == sent.issuer && a.idSource != "" && sent.ids[a.idSource] == a.subject()
}

// hasSameNames reports whether an account has the NameID of this one's link, and no other address.
func (a *knownAccount) hasSameNames(sent *assertion) bool {
	isLinked := (a.state == linked || a.state == unknown) && a.connection == sent.connection && !a.withdrawn
	return isLinked && sent.nameID != "" && a.subject() == sent.nameID && (a.address == sent.address || a.address == "" || sent.address == "")
}

// subject returns the value by which the account is recognized.
func (a *assertion) subject() string {
	if a.idSource != "" {
		return a.ids[a.idSource]
	}
	return a.nameID
}

// values returns all of the account's names and IDs.
func (a *assertion) values() []string {
	values := append(slices.Collect(maps.Values(a.ids)), a.nameID, a.userName, a.address, a.unverifiedAddress)
	return slices.DeleteFunc(values, func(value string) bool { return value == "" })
}

func (a *assertion) isSameAs(other *assertion) bool {
	return other != nil && a.connection == other.connection && a.provider == other.provider && a.since == other.since &&
		a.nameID == other.nameID && a.address == other.address && a.userName == other.userName && maps.Equal(a.ids, other.ids)
}

// userNames are the names and addresses that a user has.
type userNames struct {
	userName, address string
	aliases           []string
}

func (n userNames) isPrimary(name string) bool {
	return name != "" && (name == n.userName || name == n.address)
}

func (n userNames) has(name string) bool {
	return n.isPrimary(name) || slices.Contains(n.aliases, name)
}

func namesOf(user object) userNames {
	names := userNames{userName: user.getString("user_name"), address: primaryEmail(user)}
	if emails := user.getStrings("emails"); len(emails) > 1 {
		names.aliases = emails[1:]
	}
	return names
}

func domainOf(address string) string {
	_, domain, _ := strings.Cut(address, "@")
	return domain
}

// updateIdentities records what an action has sent to the product about its users.
func (t *transition) updateIdentities() {
	for _, user := range t.after.allUsers() {
		id, old, names := user.id(), namesOf(t.before.findUser(user.id())), namesOf(user)
		if t.about != nil && t.holders[id] == nil && user["source"] != "root" {
			t.holders[id] = []*person{t.about}
		}
		if t.everNamed[id] == nil {
			t.everNamed[id] = map[string]bool{}
		}
		for _, name := range append(names.aliases, names.userName, names.address, user.getString("external_id")) {
			t.everNamed[id][name] = true
		}
		isLost := func(name string) bool { return old.has(name) && !names.has(name) }
		for _, account := range t.accounts[id] {
			account.withdrawn = account.withdrawn || isLost(account.nameID) || isLost(account.address)
			account.state = t.nextState(account, user)
		}
	}
	if t.deletedWithoutCopy { // The region knows only the links in the backup.
		for _, accounts := range t.accounts {
			for _, account := range accounts {
				account.state, account.withdrawn = unknown, false
			}
		}
	}
	if t.organization != t.target {
		return
	}
	if t.signIn != nil && t.signIn.user != "" {
		t.recordAccount(t.signIn.user, &knownAccount{assertion: t.signIn.sent, person: t.signIn.person})
	}
	if id := t.provisionedUser(); id != "" {
		t.addHolder(id, t.about) // checkTakeover has checked that the user has one of the person's names.
	}
	for id, account := range t.links() {
		t.recordLinkByOwner(id, account)
	}
}

// provisionedUser returns the ID of the user that a SCIM POST has created or taken over, or "". SCIM knows an imported user by
// another ID.
func (t *transition) provisionedUser() string {
	if t.action.operation != "SCIM POST Users" || !t.response.isSuccess() || t.organization != t.target {
		return ""
	}
	id := t.response.decodeJSON().id()
	return cmp.Or(append(t.after.filterResources("user", fieldIs("scim_id", id)), nil)[0].id(), id)
}

// links returns the accounts that the caller has linked, by user ID. The action has "" for the user that it creates.
func (t *transition) links() map[string]*knownAccount {
	if account := t.linked[""]; account != nil {
		return map[string]*knownAccount{t.response.decodeJSON().getString("user"): account}
	}
	return t.linked
}

func (m *identityModel) addHolder(user string, p *person) {
	if !slices.Contains(m.holders[user], p) {
		m.holders[user] = append(m.holders[user], p)
	}
}

func (t *transition) nextState(account *knownAccount, user object) accountState {
	old, connection := t.before.findResource("connection", account.connection), t.after.findResource("connection", account.connection)
	isConnectionChanged := providerOf(connection) != account.provider || idAttributeOf(connection) != idAttributeOf(old)
	switch {
	case t.unlinks(account, user):
		return unlinked
	case account.state == linked && (user["deleted"] != nil || isConnectionChanged):
		return retired
	}
	return account.state
}

// unlinks reports whether the caller has unlinked an account.
func (t *transition) unlinks(account *knownAccount, user object) bool {
	if t.unlinked.user != "" {
		return t.unlinked.user == user.id() && (t.unlinked.connection == "" || t.unlinked.connection == account.connection)
	}
	connection := t.after.findResource("connection", t.unlinked.connection)
	if connection == nil || !isActive(user) {
		return false
	}
	if account.state == linked {
		return account.connection == connection.id()
	}
	return account.issuer == issuerOf(connection)
}

// recordAccount records an account's new link. It replaces the user's previous one, and says whose account this is from now on.
func (t *transition) recordAccount(id string, next *knownAccount) {
	for user, accounts := range t.accounts {
		for _, account := range accounts {
			isSame := account.issuer == next.issuer && slices.Contains([]string{next.subject(), next.nameID}, account.subject())
			isReplaced := account.state == linked && account.connection == next.connection && (user == id || isSame)
			if isReplaced || (account.state != linked && isSame) {
				account.state = unlinked
			}
		}
	}
	t.accounts[id] = append(t.accounts[id], next)
	t.addHolder(id, next.person)
}

// recordLinkByOwner also forgets the accounts that the user had before at the same identity provider.
func (t *transition) recordLinkByOwner(id string, next *knownAccount) {
	for _, account := range t.accounts[id] {
		if account.state != linked && account.issuer == next.issuer {
			account.state = unlinked
		}
	}
	t.recordAccount(id, next)
}

func isActive(user object) bool { return user.getBool("active") && user["deleted"] == nil }

// isActiveAtSource reports whether a user would be active if they were neither blocked nor unconfirmed.
func isActiveAtSource(user object) bool {
	return (user.getBool("active") || user.getBool("active_at_source")) && user["deleted"] == nil
}

func isRemoved(user object) bool { return !isActiveAtSource(user) }
