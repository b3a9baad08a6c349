package api

// AccessReportOperations are the operations that report to auditors who has access to an organization.
type AccessReportOperations struct {
	SaveAccessReport       Operation[None, Download] `call:"GET /organizations/:id/access-report.csv" may:"owner access-report:read" doc:"Download an organization's access report as CSV" is:"media=text/csv" more:"The report has a row for each reason why a user has a role or team, and rows for inactive users, break-glass accounts, API keys, setup links, machine clients and SCIM credentials. It describes one moment. The last row has the kind \"report\", and states the number of the other rows."`
	SaveSignedAccessReport Operation[None, Download] `call:"GET /organizations/:id/access-report.zip" may:"owner access-report:read" doc:"Download an organization's access report with its signature" is:"media=application/zip" more:"The ZIP file contains the report as CSV, and a second file with a node's signature of exactly these bytes. Check it with \"domicile access-report verify\"."`
}
