package console

import (
	"slices"

	"domicile/internal/api"
)

var overviewPages = []Page{
	{
		Path:     "",
		Guide:    "docs/customers/console.md",
		Title:    "Overview",
		Section:  sectionOverview,
		File:     "overview",
		Requires: api.Do.GetCounts.Spec,
		Show:     showOverview,
		Actions: map[string]Button{
			"dismiss":        {anyCaller{}, dismissItem},
			"suspend":        suspendButton,
			"resume":         resumeButton,
			actionRemoveKept: {api.Do.UpdateSAMLMetadata.Spec, removeKeptCertificates},
		},
	},
}

// overviewData is the data for the overview page. It contains only what the caller may see.
type overviewData struct {
	Cards        []statusCard
	Attention    []attentionItem
	ChecksHealth bool           // whether the caller may see all problems, so that an empty list means that there are none
	Setup        *setupProgress // nil if the setup is done, was dismissed, or would repeat an item
	Figures      []figure
	Charts       []chart
	ChartsSince  string // the first day of the charts; empty if they cover the last 30 days
}

// figure is a number on an overview page.
type figure struct {
	Title string
	Value int
	URL   string
}

// setupProgress summarizes an unfinished setup checklist.
type setupProgress struct {
	Steps      []SetupStep
	Done       int
	Next       SetupStep // the first step that is not done
	DismissKey string
}

func showOverview(req *Request) (any, error) {
	var data overviewData
	var err error
	if data.Figures, err = loadFigures(req); err != nil {
		return nil, err
	}
	if data.Setup, err = loadSetupProgress(req); err != nil {
		return nil, err
	}
	if api.Do.GetHealth.Allows(req.Caller) {
		if err := data.loadHealth(req); err != nil {
			return nil, err
		}
	}
	if data.Setup != nil && data.Setup.repeats(data.Attention) {
		data.Setup = nil
	}
	if api.Do.GetActivity.Allows(req.Caller) {
		if err := data.loadCharts(req); err != nil {
			return nil, err
		}
	}
	return data, nil
}

func (data *overviewData) loadHealth(req *Request) error {
	facts, err := loadOrganizationFacts(req)
	if err != nil {
		return err
	}
	if data.Cards, err = loadStatusCards(req, &facts); err != nil {
		return err
	}
	data.Attention, data.ChecksHealth, err = findOrganizationProblems(req, &facts)
	return err
}

// loadCharts leaves out the days before counting began, which is when a new organization was created.
func (data *overviewData) loadCharts(req *Request) error {
	activity, err := runOp(req, api.Do.GetActivity, api.None{})
	first := slices.IndexFunc(activity.Days, func(day api.ActivityDay) bool { return day.Counts != nil })
	if err != nil || first < 0 {
		return err
	}
	days := activity.Days[first:]
	data.Charts = []chart{newChart(req, &signInChart, days), newChart(req, &syncChart, days)}
	if first > 0 {
		data.ChartsSince = req.Language.FormatDate(days[0].Start)
	}
	return nil
}

// repeats reports whether the checklist has only one step left, and an item already asks for that step. The item is the one
// to show, because it says what is at risk.
func (p *setupProgress) repeats(items []attentionItem) bool {
	return p.Done == len(p.Steps)-1 && slices.ContainsFunc(items, func(item attentionItem) bool { return item.Action == p.Next.Title })
}

func loadFigures(req *Request) ([]figure, error) {
	counts, err := runOp(req, api.Do.GetCounts, api.None{})
	figures := []figure{
		{"Active users", counts.ActiveUsers, req.URL("/people?active=true")},
		{"Inactive users", counts.DeactivatedUsers, req.URL("/people?active=false")},
	}
	if counts.Groups != nil {
		figures = append(figures, figure{"Groups", *counts.Groups, req.URL("/groups")})
	}
	if counts.Teams != nil {
		figures = append(figures, figure{"Teams", *counts.Teams, req.URL("/teams")})
	}
	return figures, err
}

// loadSetupProgress returns nil if no step is left, or if the caller cannot set up the organization. The checklist can be
// dismissed, because an organization may not need every step.
func loadSetupProgress(req *Request) (*setupProgress, error) {
	progress := &setupProgress{DismissKey: req.dismissKey("setup")}
	if !api.Do.UpdateOrganization.Allows(req.Caller) || slices.Contains(req.Dismissed, progress.DismissKey) {
		return nil, nil
	}
	var err error
	if progress.Steps, err = LoadSetupSteps(req); err != nil {
		return nil, err
	}
	for _, step := range slices.Backward(progress.Steps) {
		if step.Done {
			progress.Done++
		} else {
			progress.Next = step
		}
	}
	if progress.Done == len(progress.Steps) {
		return nil, nil
	}
	return progress, nil
}
