package console

import (
	"maps"

	"domicile/admin"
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
// before the user is asked. The action must use only the request that it is given.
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
	return count(req, preview), nil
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
