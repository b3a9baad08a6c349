package console

// The tables in this file are keyed by the names in api.GoogleSync.

var googleProblemTexts = map[string]struct{ Text, Detail, Action string }{
	"consent_ended": {
		"Google no longer lets us read your directory.",
		"Users who leave keep their access until a Google administrator consents again.", "Reconnect",
	},
	"suspended_has_access": {
		"A user who is suspended at Google still has access here.",
		"The sync has not deactivated this user. Review the users, and deactivate those who have left.", "Review the users",
	},
	"failing": {
		"The sync with Google Workspace keeps failing.",
		"We have not been able to read all of your directory for two hours. Users who leave may keep their access.", "Open the sync",
	},
	"removals_held": {
		"Removals from Google Workspace are waiting for an owner’s approval.",
		"The users keep their access until then. Suspensions still apply.", "Review the changes",
	},
	"plan_waits": {
		"The sync with Google Workspace has not started.",
		"The first plan has waited a day for an owner’s approval. Until then, no user is added or deactivated.", "Review the plan",
	},
}

var googleFailureTexts = map[string]string{
	"denied":      "Google denied access. The consent was revoked, its administrator left or lost the role, the Admin SDK API was disabled, or the OAuth client changed.",
	"unavailable": "Google did not respond, or its quota was used up. Only suspensions that we could read were applied.",
	"empty":       "Google sent an empty list of users, so nothing was changed.",
	"too_large":   "The directory is larger than we can read. Contact the service operator.",
	"partial":     "A group could not be read, or Google did not confirm a removal. Those users keep their access. The rest was synced.",
	"not_written": "We could not save all changes. The next run makes the rest.",
}

var googleChanges = map[string]googleChange{
	"create_user":     {Label: "Create users"},
	"take_over_user":  {Label: "Take over existing users"},
	"update_user":     {Label: "Update names and addresses"},
	"reactivate_user": {Label: "Reactivate users"},
	"suspend_user":    {Label: "Deactivate users who are suspended or archived", IsRemoval: true},
	"deactivate_user": {Label: "Deactivate users who were deleted or are no longer selected", IsRemoval: true},
	"delete_user":     {Label: "Delete users", IsRemoval: true},
	"create_group":    {Label: "Create groups"},
	"rename_group":    {Label: "Rename groups"},
	"delete_group":    {Label: "Delete groups", IsRemoval: true},
	"add_member":      {Label: "Add members to groups"},
	"remove_member":   {Label: "Remove members from groups", IsRemoval: true},
}

// googleFindingText says what a finding means, and what an owner can do about it.
type googleFindingText struct {
	Title, Advice string
	Tone          string // class of the chip with the count
	IsAboutGroups bool
}

var googleFindingTexts = map[string]googleFindingText{
	"suspended_has_access": {
		Title: "Suspended at Google, but active here", Tone: "bad",
		Advice: "The sync deactivates only users whom it manages, and only after the first plan is approved. Open each user who has left, and deactivate them. A user from an earlier identity provider must be managed manually first.",
	},
	"loses_access": {
		Title: "Users who lose access", Tone: "bad",
		Advice: "They are deactivated, or lose a group. If that is a mistake, correct the directory at Google or your selection, and sync again.",
	},
	"returns": {
		Title: "Users who are reactivated", Tone: "warn",
		Advice: "They are inactive here, but active at Google and part of your selection.",
	},
	"unconfirmed": {
		Title: "Removals that Google did not confirm", Tone: "warn",
		Advice: "These users are missing from a list, and keep their access until Google confirms that. If this lasts, manage them manually, and deactivate those who have left.",
	},
	"unmanaged_group": {
		Title: "Groups from an earlier identity provider", Tone: "warn", IsAboutGroups: true,
		Advice: "These groups still grant their teams and roles, and the sync removes nobody from them. Once Google’s groups have replaced them, remove them from the group mappings, or delete them through the API.",
	},
	"conflict": {
		Title: "Addresses that another user has", Tone: "warn",
		Advice: "These users have the address or ID of a Google account, but nothing proves that it is theirs. If it is, ask them to sign in with Google once. Otherwise, change their address or delete them.",
	},
	"kept_out": {
		Title:  "Removed here, but active at Google",
		Advice: "The sync does not bring back a user who was deactivated, deleted or erased here, unless an owner readmits them.",
	},
	"unknown_to_google": {
		Title:  "Users whom Google does not know",
		Advice: "The sync never changes or deactivates these users. Remove those who should no longer have access.",
	},
	"rejected": {
		Title: "Changes that were rejected", Tone: "warn",
		Advice: "The sync log has the reasons. A change is tried again when the account changes at Google, or when you sync now.",
	},
	"group_conflict": {
		Title: "Group names that are taken", Tone: "warn", IsAboutGroups: true,
		Advice: "A group from another source has the same name, so these groups are not created or renamed. Rename them at Google, or delete the other group.",
	},
	"unreadable_group": {
		Title: "Groups that could not be read", Tone: "warn", IsAboutGroups: true,
		Advice: "They keep their members. While one of them is selected, no one is deactivated for leaving the selection. If this lasts, check the administrator’s role at Google, or deselect them and approve any removals that wait.",
	},
	"deleted_group": {
		Title: "Groups that Google no longer has", Tone: "warn", IsAboutGroups: true,
		Advice: "Deselect them. A group that was created again has a new ID, so you must select it again.",
	},
}
