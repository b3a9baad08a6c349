package api

import "time"

// RecoveryOperations are the operations that manage the region's backups and restore an organization from one.
type RecoveryOperations struct {
	ListBackups         Operation[None, Backups]       `call:"GET /backups" may:"operator backups:read" doc:"List the backups that the region keeps, newest first" is:"refuses=409" more:"Those in the place that backup.to names in the configuration of the nodes."`
	CreateBackup        Operation[None, Download]      `call:"POST /backups" may:"operator backups:write" doc:"Take a backup into the region's backup location now" is:"refuses=409 media=application/jsonl" more:"It is read back like a scheduled one, and expires like one. The response has a line of progress every two seconds. The backup exists only if the last line names it."`
	PreviewRecovery     Operation[Recovery, Recovered] `call:"POST /organizations/:id/recovery/preview" may:"operator region:write" doc:"Preview what of an organization would come back from a backup" is:"refuses=409 waits" more:"Nothing changes. Each step was tried on a copy of the present data, so it says what would be refused."`
	RecoverOrganization Operation[Recovery, Recovered] `call:"POST /organizations/:id/recovery" may:"operator region:write" doc:"Bring an organization back to what a backup has of it" is:"refuses=409 waits" more:"What was deleted or changed by hand since comes back; other organizations notice nothing. A deleted organization first returns as it was when it was deleted. A large recovery ends after 10 seconds, with the number of steps that are left: send the request again until it is 0."`
}

// BackupLocationRetry is the Retry-After delay for a request that failed because of the backup location. Retrying
// rarely helps in this case, so the command line fails instead of waiting.
const BackupLocationRetry = time.Minute

// Backups lists the backups in the region's backup location.
type Backups struct {
	Backups []Backup `json:"backups"`
}

// Backup is a file in the region's backup location.
type Backup struct {
	Name string    `json:"name"`
	At   time.Time `json:"taken_at" label:"taken"`
}

// Recovery selects what to restore, and from which backup.
type Recovery struct {
	Backup  string   `json:"backup" is:"length=200 text=name" flag:"from" usage:"name of the backup, or a time, such as 2030-01-31T12:00:00Z: the last backup before it; leave it out to only undo a deletion" doc:"Its name, or a time: the last backup before it. Leave it out to only undo the deletion of the organization."`
	Parts   []string `json:"parts" is:"items=20 enum=settings|brand|schemas|people|teams|rules|roles|domains|sign-in|webhooks|credentials" flag:"only" usage:"only this part: settings, brand, schemas, people, teams, rules, roles, domains, sign-in, webhooks or credentials" doc:"Only these; none: all."`
	Also    []string `json:"also" is:"items=1000 length=255 text=word" flag:"also" usage:"the id of something that does not come back by itself" doc:"Ids of what comes back only if it is chosen."`
	Exactly bool     `json:"exactly" flag:"exactly" usage:"also remove what was made by hand since" doc:"Whether what was made by hand since the backup goes."`

	WithoutUndo bool `json:"without_undo" flag:"without-undo" usage:"take no backup first; the restore cannot be undone then" doc:"Whether no backup is taken first: for a request that continues another."`
}

// Recovered is the result of a recovery or of its preview.
type Recovered struct {
	Backup Backup         `json:"backup"`
	Done   int            `json:"done" doc:"Steps that were taken, or would be."`
	Left   int            `json:"left" doc:"Steps for which there was no time. A preview is incomplete unless this is 0."`
	Gain   int            `json:"gain" doc:"People who get a team or a role that they do not have."`
	Lose   int            `json:"lose" doc:"People who lose one."`
	Steps  []RecoveryStep `json:"steps" doc:"What comes back, what cannot, and what waits to be chosen."`
	More   int            `json:"more,omitempty" doc:"Always 0: every step is listed."`

	Undo     string   `json:"undo,omitempty" doc:"The backup that was taken first. Restore it with exactly, and with undo_also as also, to undo this."`
	UndoAlso []string `json:"undo_also,omitempty" doc:"Ids that the undo must choose, because this recovery disabled, revoked or replaced something."`
	Doubts   []string `json:"doubts,omitempty" doc:"What may have changed since the backup, if a deleted organization has no copy."`
}

// RecoveryStep is one item of a recovery, whether or not it is restored.
type RecoveryStep struct {
	Part    string `json:"part"`
	ID      string `json:"id"`
	Name    string `json:"name"`
	Change  string `json:"change" is:"enum=returns|changes|goes" doc:"changes: it is as it was then; goes: it was made since."`
	Outcome string `json:"outcome" is:"enum=done|chosen|refused|skipped|untried" doc:"chosen: only if its id is in also; refused: it cannot come back; skipped: it stays as it is, and nothing is lost; untried: the preview had no time for it."`
	Why     string `json:"why,omitempty" doc:"Why it waits, is refused or is skipped, or what it leaves out."`

	Fields []RecoveryField `json:"fields,omitempty" doc:"What the step changes, or would if it were chosen."`
	Widens bool            `json:"widens,omitempty" doc:"Whether it gives more access, or discloses more data."`
}

// RecoveryField is a value that a step changes.
type RecoveryField struct {
	Field   string `json:"field"`
	Current string `json:"current" doc:"Of a long list, only the items that go."`
	New     string `json:"new" doc:"Of a long list, only the items that come."`
	Hidden  bool   `json:"hidden,omitempty" doc:"Whether the values are not shown, as for a secret."`
}
