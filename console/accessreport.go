package console

import "domicile/internal/api"

// AccessReportPage offers the access report. The signed report is served at the page's path plus ".zip".
var AccessReportPage = Page{
	Path: "/access-report", Title: "Access report", Section: sectionUsers, File: "access-report", Requires: api.Do.SaveAccessReport.Spec,
	Guide: "docs/customers/access-review.md",
	Tasks: []Task{
		{anyCaller{}, "Review who has access: auditor, quarterly, recertification, evidence, CSV, past date, last sign-in, SOC 2, ISO 27001"},
	},
	Show:     func(req *Request) (any, error) { return req.URL("/access-report"), nil },
	Download: func(req *Request) (api.Download, error) { return runOp(req, api.Do.SaveAccessReport, api.None{}) },
}

// DownloadSignedAccessReport returns the access report and its signature as a ZIP file.
func DownloadSignedAccessReport(req *Request) (api.Download, error) {
	return runOp(req, api.Do.SaveSignedAccessReport, api.None{})
}
