package console

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"time"

	"domicile/fsm/directory"
	"domicile/internal/ui"
)

// urgency orders the items that need attention. The most urgent comes first.
type urgency int

const (
	urgent   urgency = iota // something is broken now
	warning                 // something will break, or may be a mistake
	reminder                // something waits for the reader
)

// attentionItem is an entry in the list of what needs attention. Its texts are already translated.
type attentionItem struct {
	Urgency    urgency
	Text       string
	Detail     string
	Guide      ui.Guide // the section that says what to do; empty for the operator
	Commands   []attentionCommand
	Action     string // label of the link to URL
	URL        string
	Button     *attentionButton // shown instead of the link; the page must have its action
	DismissKey string           // empty if the item stays until the problem is fixed
}

// attentionCommand is a command or setting that fixes a problem, after the sentence that introduces it.
type attentionCommand struct{ Text, Code string }

// attentionButton runs an action that asks for a confirmation. The label is English.
type attentionButton struct {
	Label, Action string
	Field         Value
}

// IsUrgent reports whether something is broken now.
func (i attentionItem) IsUrgent() bool { return i.Urgency == urgent }

// IsWarning reports whether something will break, or may be a mistake.
func (i attentionItem) IsWarning() bool { return i.Urgency == warning }

// attentionList collects the items for one request.
type attentionList struct {
	req   *Request
	items []*attentionItem
}

// add adds an organization's item with an English text, and returns it so that the caller can complete it.
func (l *attentionList) add(u urgency, guide ui.Guide, text string, args ...any) *attentionItem {
	item := l.addForOperator(u, text, args...)
	item.Guide = guide
	return item
}

// addForOperator is like add, for the region's overview. The item has no guide, because nodes do not serve the operator's manual.
func (l *attentionList) addForOperator(u urgency, text string, args ...any) *attentionItem {
	item := &attentionItem{Urgency: u, Text: l.req.Language.Text(text, args...)}
	l.items = append(l.items, item)
	return item
}

// formatDate names the time zone, because the browser cannot convert a date within an item's text.
func (l *attentionList) formatDate(t time.Time) string {
	return l.req.Language.FormatDate(t) + " (UTC)"
}

// link sets the item's action. The label is English.
func (i *attentionItem) link(label, url string) *attentionItem {
	i.Action, i.URL = label, url
	return i
}

// sorted returns the items that have not been dismissed, most urgent first.
func (l *attentionList) sorted() (items []attentionItem) {
	for _, item := range l.items {
		if item.DismissKey == "" || !slices.Contains(l.req.Dismissed, item.DismissKey) {
			items = append(items, *item)
		}
	}
	slices.SortStableFunc(items, func(a, b attentionItem) int { return cmp.Compare(a.Urgency, b.Urgency) })
	return items
}

// dismissKeyBytes is the length of a key before it is encoded. Keys are short because many must fit in a cookie.
const dismissKeyBytes = 6

// dismissKey returns the key under which the caller can dismiss one occurrence of a problem. A dismissal concerns only the
// caller, so that one owner cannot hide a problem from another.
func (req *Request) dismissKey(occurrence string) string {
	sum := sha256.Sum256([]byte(req.Organization.ID + "\n" + req.Caller.Actor + "\n" + occurrence))
	return hex.EncodeToString(sum[:dismissKeyBytes])
}

func dismissItem(req *Request) (Result, error) {
	key := req.Form.Get("item")
	if decoded, err := hex.DecodeString(key); err != nil || len(decoded) != dismissKeyBytes {
		return Result{}, directory.Errorf(directory.KindInvalid, "", "this page does not support the requested action")
	}
	return Result{Dismiss: key}, nil
}
