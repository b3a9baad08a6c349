package console

import (
	"cmp"
	"maps"
	"strings"

	"domicile/admin"
	"domicile/admin/access"
	"domicile/internal/api"
)

// impact says how many users or organizations lose access through an action.
type impact struct {
	Sentences []string // translated; empty if no one is affected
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
// before the user is asked. Any action may take the owner role away, so the result always names the keys that stop.
// The action must use only the request that it is given.
func previewImpact(req *Request, action Action, count impactCounter) (*impact, error) {
	preview, err := req.Console.NewPreview(req)
	if err != nil {
		return nil, err
	}
	confirmed := *req
	confirmed.Console, confirmed.Form, confirmed.Warn = preview.Service, maps.Clone(req.Form), nil
	confirmed.Form.Set("sure", "true")
	if _, err := action(&confirmed); err != nil {
		return nil, err
	}
	counted := count(req, preview)
	if keys := preview.FindStoppedKeys(req.Organization.ID); len(keys) > 0 && api.Do.ListOrganizationKeys.Allows(req.Caller) {
		counted = cmp.Or(counted, new(impact))
		counted.Sentences = append(counted.Sentences, req.Language.Text(access.StoppedKeysWarning, strings.Join(keys, ", ")))
	}
	return counted, nil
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
	return new(impact).add(req, "%d users will lose a team or a role.", p.CountUsersLosingAccess(req.Organization.ID))
}

func countUsersLockedOut(req *Request, p *admin.Preview) *impact {
	return new(impact).add(req, "%d users could no longer sign in.", p.CountUsersLockedOut(req.Organization.ID))
}

func countLostFeatures(req *Request, p *admin.Preview) *impact {
	signIn, sync := p.CountLosingSignIn(), p.CountLosingSync()
	return new(impact).
		add(req, "%d organizations will lose single sign-on (active users: %d).", signIn.Organizations, signIn.Users).
		add(req, "%d organizations will lose directory sync (active users: %d).", sync.Organizations, sync.Users)
}

const organizationsLoseAccess = "%d organizations will lose access (active users: %d)."

func countLosingApplication(req *Request, p *admin.Preview) *impact {
	affected := p.CountLosingApplication(req.ID)
	return new(impact).add(req, organizationsLoseAccess, affected.Organizations, affected.Users)
}

func countLosingAPI(req *Request, p *admin.Preview) *impact {
	affected := p.CountLosingAPI(req.ID)
	return new(impact).add(req, organizationsLoseAccess, affected.Organizations, affected.Users)
}
