package console

import (
	"cmp"
	"maps"
	"strconv"
	"strings"

	"domicile/admin"
	"domicile/admin/access"
	"domicile/admin/connection"
	"domicile/internal/api"
)

// impact says how many users or organizations lose access through an action.
type impact struct {
	Sentences []string // translated; empty if no one is affected
	IfNone    string   // English text that replaces the default for no sentences

	LockedOut, SignedOut userNames

	versions []string // the versions or IDs on which the numbers depend
}

// userNames names the first of some users.
type userNames struct {
	Names []string
	More  int
}

func (i *impact) basis() []string {
	if i == nil {
		return nil
	}
	return i.versions
}

// basedOn makes a confirmation outdated once one of the values changes. They must not change by themselves, as the numbers of
// sessions and events do, or nobody could confirm in a busy region.
func (i *impact) basedOn(values ...string) *impact {
	i.versions = append(i.versions, values...)
	return i
}

// amount is a number, and the English format that takes it.
type amount struct {
	text  string
	count int
}

// listAmounts joins the amounts that are not 0 into a part of a sentence. It returns "" if all are 0.
func (req *Request) listAmounts(amounts ...amount) string {
	var parts []string
	for _, a := range amounts {
		if a.count > 0 {
			parts = append(parts, req.Language.Text(a.text, a.count))
		}
	}
	if last := len(parts) - 1; last > 0 {
		return req.Language.Text("%s and %s", strings.Join(parts[:last], ", "), parts[last])
	}
	return strings.Join(parts, "")
}

// addClauses adds one sentence with a clause for each amount that is not 0.
func (i *impact) addClauses(req *Request, clauses ...amount) *impact {
	if text := req.listAmounts(clauses...); text != "" {
		i.Sentences = append(i.Sentences, text+".")
	}
	return i
}

// add adds a sentence whose first value is a number, unless that number is 0.
func (i *impact) add(req *Request, text string, count int, more ...any) *impact {
	if count > 0 {
		i.Sentences = append(i.Sentences, req.Language.Text(text, append([]any{count}, more...)...))
	}
	return i
}

// impactCounter describes the impact of the action that has run in a preview.
type impactCounter func(*Request, *admin.Preview) *impact

// previewImpact runs an action on a copy of the ledger, as if the user had confirmed it. An action that would fail does so here,
// before the user is asked. Any action may take the owner role away, so the result always names the keys that stop. It also
// warns callers who would end their own access. The action must use only the request that it is given.
func previewImpact(req *Request, action Action, count impactCounter) (*impact, error) {
	confirmed, preview, err := req.onCopy()
	if err != nil {
		return nil, err
	}
	confirmed.Form.Set("sure", "true")
	if _, err := action(confirmed); err != nil {
		return nil, err
	}
	counted := count(req, preview)
	if keys := preview.FindStoppedKeys(req.Organization.ID); len(keys) > 0 && api.Do.ListOrganizationKeys.Allows(req.Caller) {
		counted = cmp.Or(counted, new(impact))
		counted.Sentences = append(counted.Sentences, req.Language.Text(access.StoppedKeysWarning, strings.Join(keys, ", ")))
	}
	if preview.DeactivatesUser(req.Organization.ID, req.Caller.User) {
		counted = cmp.Or(counted, new(impact))
		counted.Sentences = append(counted.Sentences, req.Language.Text("This is your own account. You will be signed out, and cannot undo this yourself."))
	}
	return counted, nil
}

// onCopy returns the same request, with a form of its own, for a copy of the ledger.
func (req *Request) onCopy() (*Request, *admin.Preview, error) {
	preview, err := req.Console.NewPreview(req)
	if err != nil {
		return nil, nil, err
	}
	copied := *req
	copied.Console, copied.Form, copied.Warn = preview.Service, maps.Clone(req.Form), nil
	return &copied, preview, nil
}

// withStoppedKeys adds only the keys that stop to the confirmation of an action, if there are any.
func withStoppedKeys(action Action) Action {
	return withImpact(func(*Request, *admin.Preview) *impact { return nil }, action)
}

// confirmIfKeysStop asks before an action that needs no confirmation unless it stops API keys.
func confirmIfKeysStop(prompt confirmPrompt, action Action) Action {
	return func(req *Request) (Result, error) {
		asked, err := withStoppedKeys(withUserConfirmation(prompt, action))(req)
		if data, isPrompt := asked.Data.(confirmPrompt); err == nil && isPrompt && data.Impact == nil {
			return action(req)
		}
		return asked, err
	}
}

// withImpact adds numbers to the confirmation of an action, which is a bulk action or comes from withConfirmation.
func withImpact(count impactCounter, action Action) Action {
	return func(req *Request) (Result, error) {
		result, err := action(req)
		if err != nil || req.Form.Has("sure") {
			return result, err
		}
		switch data := result.Data.(type) {
		case confirmPrompt:
			data.Impact, err = previewImpact(req, action, count)
			result.Data = data
		case *bulkPage:
			data.Impact, err = previewImpact(req, action, count)
		}
		return result, err
	}
}

func countUsersLosingAccess(req *Request, p *admin.Preview) *impact {
	d := p.CompareAccess(req.Organization.ID)
	return new(impact).add(req, "%d users will lose a team or a role.", d.Lose).basedOn(d.Digest)
}

const usersAreLockedOut = "%d users could no longer sign in."

func countUsersLockedOut(req *Request, p *admin.Preview) *impact {
	d := p.CompareSignInAccess(req.Organization.ID)
	return new(impact).add(req, usersAreLockedOut, d.LockedOut).basedOn(d.Digest)
}

func describeSignInChange(req *Request, p *admin.Preview) *impact {
	return describeSignInDifference(req, p.CompareSignInAccess(req.Organization.ID))
}

func describeSignInDifference(req *Request, d connection.SignInDifference) *impact {
	return new(impact).add(req, usersAreLockedOut, d.LockedOut).add(req, "%d sessions would end immediately.", d.Sessions).
		withAffectedUsers(req, d)
}

// withAffectedUsers bases the impact on the users who are locked out, and names them and those who are signed out. A caller who may
// not see them, such as a break-glass account, gets no names.
func (i *impact) withAffectedUsers(req *Request, d connection.SignInDifference) *impact {
	if i.basedOn(d.Digest); !api.Do.PreviewSignIn.Allows(req.Caller) {
		return i
	}
	for _, user := range d.People {
		list := &i.SignedOut
		if user.Locked {
			list = &i.LockedOut
		}
		list.Names = append(list.Names, req.Language.FormatUserName(user.UserName))
	}
	i.LockedOut.More, i.SignedOut.More = d.LockedOut-len(i.LockedOut.Names), d.SignedOut-len(i.SignedOut.Names)
	return i
}

func countLostFeatures(req *Request, p *admin.Preview) *impact {
	signIn, sync := p.CountLosingSignIn(), p.CountLosingSync()
	return new(impact).
		add(req, "%d organizations will lose single sign-on (active users: %d).", signIn.Organizations, signIn.Users).
		add(req, "%d organizations will lose directory sync (active users: %d).", sync.Organizations, sync.Users).
		basedOn(strconv.FormatUint(p.SettingsVersion(), 10))
}

const organizationsLoseAccess = "%d organizations will lose access (active users: %d)."

func countLosingApplication(req *Request, p *admin.Preview) *impact {
	affected := p.CountLosingApplication(req.ID)
	return new(impact).add(req, organizationsLoseAccess, affected.Organizations, affected.Users)
}

func countLosingAPI(req *Request, p *admin.Preview) *impact {
	affected := p.CountLosingAPI(req.ID)
	return new(impact).add(req, organizationsLoseAccess, affected.Organizations, affected.Users).
		addClauses(req, amount{agentsLoseAPI, p.CompareAPI(req.ID).AgentsLosingAccess})
}
