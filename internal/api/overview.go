package api

import "time"

// OverviewOperations are the operations that summarize an organization's size, activity and problems.
type OverviewOperations struct {
	GetCounts                Operation[None, Counts]                                   `call:"GET /organizations/:id/counts" may:"administrator people:read" doc:"Count an organization's users, groups and teams"`
	GetActivity              Operation[None, Activity]                                 `call:"GET /organizations/:id/activity" may:"owner logs:read" doc:"Get an organization's daily numbers of sign-ins and SCIM requests" more:"Covers the last 30 days in UTC, including today. The numbers are kept apart from the logs, so they include entries that the logs have dropped."`
	GetHealth                Operation[None, Health]                                   `call:"GET /organizations/:id/health" may:"owner logs:read" doc:"Get an organization's unresolved sign-in and SCIM failures" more:"Considers the failed requests of the last 30 days, and a directory sync that has stopped."`
	ListFailingOrganizations Operation[FailingOrganizationQuery, FailingOrganizations] `call:"GET /failing-organizations" may:"operator logs:read" doc:"List the organizations whose single sign-on or directory sync is failing"`
}

// Counts is the size of an organization.
type Counts struct {
	ActiveUsers      int  `json:"active_users" doc:"The number of active users, including those with a pending invitation."`
	DeactivatedUsers int  `json:"deactivated_users" doc:"The number of deactivated users. Deleted users are not included."`
	Groups           *int `json:"groups,omitempty" doc:"The number of groups. Omitted if the caller lacks the teams:read permission."`
	Teams            *int `json:"teams,omitempty" doc:"The number of teams. Omitted if the caller lacks the teams:read permission."`
}

// Activity holds an organization's daily numbers of sign-ins and SCIM requests.
type Activity struct {
	Since *time.Time    `json:"counted_since" doc:"When counting began."`
	Days  []ActivityDay `json:"days" doc:"The last 30 days, oldest first."`
}

// ActivityDay is the activity of one day.
type ActivityDay struct {
	Start  time.Time       `json:"start" doc:"The start of the day, which is midnight in UTC."`
	Counts *ActivityCounts `json:"counts,omitempty" doc:"Omitted if the day ended before counting began."`
}

// ActivityCounts holds the numbers of one day.
type ActivityCounts struct {
	SignedIn    int `json:"signed_in" doc:"The number of successful sign-ins."`
	Refused     int `json:"refused" doc:"The number of refused sign-ins."`
	Created     int `json:"created" doc:"The number of users and groups that the identity provider created."`
	Updated     int `json:"updated" doc:"The number of the identity provider's changes that are not counted as created or deactivated."`
	Deactivated int `json:"deactivated" doc:"The number of active users that the identity provider deactivated or deleted."`
	Failed      int `json:"failed" doc:"The number of failed SCIM requests that were logged."`
}

// Health lists an organization's unresolved failures.
type Health struct {
	FailingConnections []FailingConnection `json:"failing_connections" doc:"The enabled connections that fail for a reason that affects every user."`
	SyncFailing        bool                `json:"sync_failing" doc:"Whether the latest SCIM requests have all failed, and concern at least three users or groups."`
	SyncFailures       []SyncRow           `json:"sync_failures" doc:"The latest failed SCIM request for each user or group that has not been synced since, newest first. Apart from failed deactivations, only the last 200 users and groups are considered."`

	RejectedCredentials  []RejectedCredential `json:"rejected_credentials" doc:"The former SCIM credentials that are still being sent, most recent first. A credential is listed until a new one takes its place, or an owner marks it as retired. Empty while directory sync is off."`
	UnhealthyCredentials []ScimCredential     `json:"unhealthy_credentials" is:"optional" doc:"The SCIM credentials whose status is \"failing\" or \"silent\"."`
	SyncStoppedSince     *time.Time           `json:"sync_stopped_since" doc:"The time of the last SCIM request, if the identity provider made requests on seven consecutive days, and then none for 72 hours. Otherwise null, as it is while directory sync is paused or off."`
	GoogleProblems       []string             `json:"google_problems" is:"enum=consent_ended|suspended_has_access|failing|removals_held|plan_waits|consent_expires" doc:"The problems of the sync with Google Workspace, most urgent first."`

	PaddedUsers []string `json:"padded_users,omitempty" doc:"The IDs of up to 100 users whose user name keeps the white space around it, because another user had the trimmed name at the upgrade to v0.44."`

	SyncThrottling *SyncThrottling `json:"sync_throttling,omitempty" doc:"The SCIM requests of the last 24 hours that exceeded the rate limit, if there are any. They are not failures, because identity providers repeat them."`
}

// SyncThrottling counts the SCIM requests that exceeded an organization's rate limit.
type SyncThrottling struct {
	Requests int       `json:"requests" doc:"The number of requests that got status 429. The value can be up to a minute out of date."`
	Last     time.Time `json:"last_at" doc:"The time of the latest one."`
}

// RejectedCredential is a SCIM credential that no longer works, but is still being sent.
type RejectedCredential struct {
	ID           string    `json:"id" doc:"The ID of the token or the OAuth client."`
	Kind         string    `json:"kind" is:"enum=bearer_token|refresh_token|client_secret" doc:"Which type of secret is still being sent."`
	Name         string    `json:"name" doc:"The label of the token or the OAuth client."`
	Hint         string    `json:"hint,omitempty" doc:"The last four characters of a bearer token."`
	Reason       string    `json:"reason" is:"enum=revoked|replaced|expired" doc:"Why the credential no longer works."`
	Retired      time.Time `json:"retired_at" doc:"When the credential stopped working."`
	LastRejected time.Time `json:"last_rejected_at" doc:"The value can be up to a minute out of date."`
	OtherWorks   bool      `json:"other_works" is:"optional" doc:"Whether another credential works, and has been used since this one's last valid request. Otherwise, directory sync has stopped."`
}

// FailingConnection is a connection through which sign-ins fail.
type FailingConnection struct {
	ID     string    `json:"id" doc:"The ID to pass to getConnection."`
	Reason string    `json:"reason" doc:"The reason code of the latest refused sign-in."`
	At     time.Time `json:"at" doc:"The time of the latest refused sign-in."`
}

// FailingOrganizations is a page of organizations with failures.
type FailingOrganizations struct {
	Organizations []FailingOrganization `json:"organizations" doc:"The organizations on this page, each with the reasons why it needs attention."`
	NextPage
}

// FailingOrganization is an organization whose single sign-on or directory sync is failing.
type FailingOrganization struct {
	ID   string `json:"id" doc:"The organization's permanent ID, which paths, events and tokens use."`
	Slug string `json:"slug" doc:"The organization's short name, which is unique in the region."`
	Name string `json:"name" doc:"The customer's name, as pages and emails show it. It need not be unique."`
	Failures
}

// Failures holds the reasons why an organization needs the operator's attention.
type Failures struct {
	SignInFailing bool `json:"sign_in_failing" doc:"Whether the organization's health lists a failing connection."`
	SyncFailing   bool `json:"sync_failing" doc:"Whether the latest SCIM requests of the organization, or of one of its credentials, have all failed."`

	CredentialRejected bool `json:"credential_rejected" doc:"Whether the organization's health lists a rejected credential."`
	SyncStopped        bool `json:"sync_stopped" doc:"Whether the organization's health has a time in sync_stopped_since."`
	GoogleProblem      bool `json:"google_problem" doc:"Whether the organization's health lists a problem of the sync with Google Workspace."`
	StoppedByPlan      bool `json:"stopped_by_plan" doc:"Whether a connection is enabled, but the organization's plan does not include single sign-on."`
}

// NeedsAttention reports whether there is any failure.
func (f Failures) NeedsAttention() bool { return f != Failures{} }

// FailingOrganizationQuery selects a page of the organizations with failures.
type FailingOrganizationQuery struct {
	Order string `json:"order" is:"enum=urgency" doc:"The sort order. With \"urgency\", rejected credentials come first, then failing sign-ins and SCIM requests, then stopped syncs, and then organizations that their plan stops. By default, organizations are sorted by ID."`
	Paging
}
