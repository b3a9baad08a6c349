package console

import (
	"strings"

	"domicile/fsm/directory"
)

// A sentence says who did what to whom, in the user's language.
type sentence []sentencePart

// sentencePart is either plain text or the name of a resource.
type sentencePart struct {
	Text      string
	Name, URL string // URL is empty if the resource has no page
}

// String returns the sentence without its links.
func (s sentence) String() (text string) {
	for _, part := range s {
		text += part.Text + part.Name
	}
	return text
}

// buildSentence translates a format, and fills in its placeholders {actor} and {subject}.
func (req *Request) buildSentence(format string, actor, subject sentencePart) sentence {
	return fillSentence(req.Language.Text(format), map[string]sentencePart{"actor": actor, "subject": subject})
}

// fillSentence replaces the named placeholders of a translated format. Names are never parsed as formats.
func fillSentence(format string, values map[string]sentencePart) (s sentence) {
	for format != "" {
		text, rest, found := strings.Cut(format, "{")
		if text != "" {
			s = append(s, sentencePart{Text: text})
		}
		var name string
		if name, format, _ = strings.Cut(rest, "}"); found {
			s = append(s, values[name])
		}
	}
	return s
}

const systemActor = "The system"

// actorKinds describes the actors that have no name. An actor always starts its sentence.
var actorKinds = map[string]string{
	directory.ActorOperator: "The operator", "provider": "Your identity provider", directory.ActorKey: "An API key",
	directory.ActorSetupLink: "The holder of a setup link", directory.ActorBreakGlass: "A break-glass account",
	directory.ActorConnection: "Your identity provider", directory.ActorApplication: "An application", "": "An unknown caller",
	"jobs": systemActor, "region": systemActor, "cluster": systemActor, "oidc": systemActor, "scim": systemActor,
	"domain recheck": systemActor, directory.ActorFormerRoot: "A former root user",
}

func (req *Request) describeActor(actor actorView) sentencePart {
	if actor.Kind == directory.ActorUser && req.Organization.ID != "" { // the lookup failed, so the name is only an ID
		return sentencePart{Text: req.Language.Text("A former user")}
	}
	if actor.Name != "" {
		return sentencePart{Name: actor.Name, URL: actor.URL}
	}
	if text, ok := actorKinds[actor.Kind]; ok {
		return sentencePart{Text: req.Language.Text(text)}
	}
	return sentencePart{Name: actor.Kind}
}

// newNamedActorView returns the view of an actor whose name the API has looked up. The name is empty if it is unknown.
func (req *Request) newNamedActorView(actor, name string) actorView {
	if name == "" || actor == directory.GoogleActor { // The API names an identity provider by guessing, but this one is known.
		return newActorView(actor)
	}
	if a := directory.ParseActor(actor); a.Kind == directory.ActorUser {
		return actorView{Name: req.Language.FormatUserName(name), URL: req.URL("/people/" + a.ID)}
	}
	return actorView{Name: name}
}
