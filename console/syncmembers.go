package console

import (
	"strings"

	"domicile/internal/api"
	"domicile/internal/collections"
)

// maxNamedMembers is the number of members that a sentence names. The entry's page lists more.
const maxNamedMembers = 3

// memberSentences holds the sentences for changes to a group, by its method and by whether members were added and removed.
var memberSentences = map[memberChange]string{
	{added: true}:                   "{actor} added {added} to {subject}",
	{removed: true}:                 "{actor} removed {removed} from {subject}",
	{added: true, removed: true}:    "{actor} added {added} to {subject}, and removed {removed}",
	{added: true, isNewGroup: true}: "{actor} created the group {subject} with {added}",
}

type memberChange struct{ added, removed, isNewGroup bool }

// describeMemberChange returns the sentence for an entry that added or removed members, or nil for any other entry.
func (req *Request) describeMemberChange(row *api.SyncRow, actor, subject sentencePart) (s sentence) {
	format := memberSentences[memberChange{row.Added != nil, row.Removed != nil, row.Method == "POST"}]
	if format == "" {
		return nil
	}
	return fillSentence(req.Language.Text(format), map[string]sentencePart{
		"actor": actor, "subject": subject, "added": req.nameMembers(row.Added), "removed": req.nameMembers(row.Removed),
	})
}

// nameMembers returns a phrase such as "Ann and Bob" or "Ann, Bob and 2,998 others".
func (req *Request) nameMembers(m *api.SyncMembers) sentencePart {
	switch {
	case m == nil:
		return sentencePart{}
	case len(m.Members) == 0:
		return sentencePart{Text: req.Language.Text("%d former members", m.Count)}
	}
	shown := m.Members
	if m.Count > maxNamedMembers {
		shown = shown[:min(len(shown), maxNamedMembers-1)]
	}
	names := collections.Map(shown, func(member api.Mention) string { return req.describeMention(member).Name })
	if rest := m.Count - len(names); rest > 0 {
		names = append(names, req.Language.Text("%d others", rest))
	}
	last := len(names) - 1
	if last == 0 {
		return sentencePart{Name: names[0]}
	}
	return sentencePart{Name: req.Language.Text("%s and %s", strings.Join(names[:last], ", "), names[last])}
}

// memberList is a list of names on the page of a sync log entry.
type memberList struct {
	Title   string
	Members []auditPhrase
	Rest    int // the number of members that the log does not name
}

// listMembers returns the lists of the members that an entry is about.
func (req *Request) listMembers(row *api.SyncRow) (lists []memberList) {
	add := func(title string, m *api.SyncMembers) {
		if m != nil && m.Count > 0 {
			lists = append(lists, memberList{title, collections.Map(m.Members, req.describeMention), m.Count - len(m.Members)})
		}
	}
	add(req.Language.Text("Added members"), row.Added)
	add(req.Language.Text("Removed members"), row.Removed)
	add(req.Language.Text("Named in the request"), &api.SyncMembers{Count: len(row.Mentions), Members: row.Mentions})
	return lists
}
