package command

import (
	"strconv"

	"domicile/fsm/wire"
)

// The levels of the ledger. Each feature requires the level that introduced it, and services check the level with
// View.Level. A released level never changes, so new kinds, fields and rules must be added to an unreleased level.
const (
	FirstLevel  = wire.FirstLevel
	SecondLevel = wire.SecondLevel
	ThirdLevel  = wire.ThirdLevel
	FourthLevel = wire.FourthLevel
	FifthLevel  = wire.FifthLevel
	SixthLevel  = wire.SixthLevel

	SeventhLevel = wire.SeventhLevel
	EighthLevel  = wire.EighthLevel
	NinthLevel   = wire.NinthLevel
	TenthLevel   = wire.TenthLevel
)

// MaxLevel is the highest level that this binary can apply. A node halts on an entry or snapshot with a higher level.
const MaxLevel = TenthLevel

// kindInfo describes a command kind.
type kindInfo struct {
	name    string             // used in logs and metrics
	level   uint64             // level that introduced the kind
	revokes func(Payload) bool // see Command.RevokesAccess
	payload func() Payload     // returns an empty payload to decode into
}

// newPayload returns an empty payload of type *T.
func newPayload[T any, P interface {
	*T
	Payload
}]() Payload {
	return P(new(T))
}

// table describes each command kind. Any kind that is not listed is treated as unknown.
var table = [...]kindInfo{
	KindRaiseLevel:         {"raise_level", wire.FirstLevel, never, newPayload[RaiseLevel]},
	KindCreateOrganization: {"create_organization", wire.FirstLevel, never, newPayload[CreateOrganization]},
	// may pause SCIM, change the plan or restrict sign-in
	KindUpdateOrganization: {"update_organization", wire.FirstLevel, always, newPayload[UpdateOrganization]},
	KindDeleteOrganization: {"delete_organization", wire.FirstLevel, always, newPayload[DeleteOrganization]},
	// may replace existing tokens
	KindCreateToken:      {"create_token", wire.FirstLevel, always, newPayload[CreateToken]},
	KindRevokeToken:      {"revoke_token", wire.FirstLevel, always, newPayload[RevokeToken]},
	KindPutConnection:    {"put_connection", wire.FirstLevel, always, newPayload[PutConnection]},
	KindDeleteConnection: {"delete_connection", wire.FirstLevel, always, newPayload[DeleteConnection]},
	KindCreateUser:       {"create_user", wire.FirstLevel, never, newPayload[CreateUser]},
	KindReplaceUser:      {"replace_user", wire.FirstLevel, deactivatesOrAdopts, newPayload[ReplaceUser]},
	KindDeleteUser:       {"delete_user", wire.FirstLevel, always, newPayload[DeleteUser]},
	KindCreateGroup:      {"create_group", wire.FirstLevel, never, newPayload[CreateGroup]},
	KindUpdateGroup:      {"update_group", wire.FirstLevel, removesMembers, newPayload[UpdateGroup]},
	KindDeleteGroup:      {"delete_group", wire.FirstLevel, always, newPayload[DeleteGroup]},
	KindOpenSession:      {"open_session", wire.FirstLevel, never, newPayload[OpenSession]},
	KindCloseSession:     {"close_session", wire.FirstLevel, always, newPayload[CloseSession]},
	// may remove features from plans
	KindPutSettings:          {"put_settings", wire.FirstLevel, always, newPayload[PutSettings]},
	KindCreateSCIMClient:     {"create_client", wire.FirstLevel, never, newPayload[CreateSCIMClient]},
	KindDeleteSCIMClient:     {"delete_client", wire.FirstLevel, always, newPayload[DeleteSCIMClient]},
	KindTouchTokens:          {"touch_tokens", wire.FirstLevel, never, newPayload[TouchTokens]},
	KindPutSchema:            {"put_schema", wire.FirstLevel, never, newPayload[PutSchema]},
	KindDeleteSchema:         {"delete_schema", wire.FirstLevel, never, newPayload[DeleteSchema]},
	KindStageMembers:         {"stage_members", wire.FirstLevel, never, newPayload[StageMembers]},
	KindAppendSyncLog:        {"append_sync_log", wire.FirstLevel, never, newPayload[AppendSyncLog]},
	KindMarkNotified:         {"mark_notified", wire.FirstLevel, never, newPayload[MarkNotified]},
	KindRestoreUser:          {"restore_user", wire.FirstLevel, never, newPayload[RestoreUser]},
	KindEraseUser:            {"erase_user", wire.FirstLevel, always, newPayload[EraseUser]},
	KindConvertUsers:         {"convert_users", wire.FirstLevel, always, newPayload[ConvertUsers]},
	KindRenameUsers:          {"rename_users", wire.FirstLevel, never, newPayload[RenameUsers]},
	KindPutConnectionRequest: {"put_request", wire.SecondLevel, never, newPayload[PutConnectionRequest]},
	// may disable a connection or replace its settings
	KindStepConnectionRequest:   {"step_request", wire.SecondLevel, always, newPayload[StepConnectionRequest]},
	KindDeleteConnectionRequest: {"delete_request", wire.SecondLevel, never, newPayload[DeleteConnectionRequest]},
	KindPutDomain:               {"put_domain", wire.SecondLevel, never, newPayload[PutDomain]},
	KindCheckDomain:             {"look_domain", wire.SecondLevel, never, newPayload[CheckDomain]},
	KindDeleteDomain:            {"delete_domain", wire.SecondLevel, always, newPayload[DeleteDomain]},
	KindEndSessions:             {"end_sessions", wire.SecondLevel, always, newPayload[EndSessions]},
	KindTouchSessions:           {"touch_sessions", wire.SecondLevel, never, newPayload[TouchSessions]},
	KindCountAttempt:            {"count_attempt", wire.SecondLevel, never, newPayload[CountAttempt]},
	KindPutPasskey:              {"put_passkey", wire.SecondLevel, never, newPayload[PutPasskey]},
	KindDeletePasskey:           {"delete_passkey", wire.SecondLevel, always, newPayload[DeletePasskey]},
	// invalidates the old codes
	KindPutRecovery:       {"put_recovery", wire.SecondLevel, always, newPayload[PutRecovery]},
	KindOpenLocalSession:  {"open_local_session", wire.SecondLevel, never, newPayload[OpenLocalSession]},
	KindDeleteLink:        {"delete_link", wire.SecondLevel, always, newPayload[DeleteLink]},
	KindPutProvider:       {"put_provider", wire.SecondLevel, never, newPayload[PutProvider]},
	KindPutSigningKey:     {"put_signing_key", wire.SecondLevel, never, newPayload[PutSigningKey]},
	KindPutApplication:    {"put_application", wire.SecondLevel, always, newPayload[PutApplication]},
	KindDeleteApplication: {"delete_application", wire.SecondLevel, always, newPayload[DeleteApplication]},
	KindJoinSession:       {"join_session", wire.SecondLevel, never, newPayload[JoinSession]},
	KindAckMessages:       {"finish_errands", wire.SecondLevel, never, newPayload[AckMessages]},
	KindRemindSecret:      {"remind_secret", wire.SecondLevel, never, newPayload[RemindSecret]},
	KindDeleteCredentials: {"delete_credentials", wire.SecondLevel, always, newPayload[DeleteCredentials]},
	KindPutSetupLink:      {"put_setup_link", wire.SecondLevel, never, newPayload[PutSetupLink]},
	KindRecordRefusals:    {"record_refusals", wire.SecondLevel, never, newPayload[RecordRefusals]},
	KindOfferAlgorithm:    {"offer_algorithm", wire.SecondLevel, never, newPayload[OfferAlgorithm]},
	KindPinAlgorithm:      {"pin_algorithm", wire.SecondLevel, never, newPayload[PinAlgorithm]},
	KindPutRole:           {"put_role", wire.FourthLevel, never, newPayload[PutRole]},
	KindDeleteRole:        {"delete_role", wire.FourthLevel, never, newPayload[DeleteRole]},
	KindPutTeam:           {"put_team", wire.FourthLevel, never, newPayload[PutTeam]},
	KindDeleteTeam:        {"delete_team", wire.FourthLevel, always, newPayload[DeleteTeam]},
	// an override may lower a role
	KindChangeGrants:   {"change_grants", wire.FourthLevel, always, newPayload[ChangeGrants]},
	KindPutAccess:      {"put_access", wire.FourthLevel, always, newPayload[PutAccess]},
	KindRestoreLoss:    {"restore_loss", wire.FourthLevel, never, newPayload[RestoreLoss]},
	KindEndRestored:    {"end_restored", wire.FourthLevel, always, newPayload[EndRestored]},
	KindSendInvitation: {"send_invitation", wire.FourthLevel, never, newPayload[SendInvitation]},
	// applications may still trust the old phone number
	KindPutPhone:         {"put_phone", wire.FourthLevel, always, newPayload[PutPhone]},
	KindConfirmPhone:     {"confirm_phone", wire.FourthLevel, never, newPayload[ConfirmPhone]},
	KindMoveRoot:         {"move_root", wire.FourthLevel, always, newPayload[MoveRoot]}, // ends the root user's sessions
	KindStepProvisioning: {"step_scim", wire.FourthLevel, disablesSCIM, newPayload[StepProvisioning]},
	KindCreateKey:        {"create_key", wire.FifthLevel, never, newPayload[CreateKey]},
	KindOpenKey:          {"open_key", wire.FifthLevel, never, newPayload[OpenKey]},
	KindDeleteKey:        {"delete_key", wire.FifthLevel, always, newPayload[DeleteKey]},
	KindNoteBackup:       {"note_backup", wire.FifthLevel, never, newPayload[NoteBackup]},
	// the old address can no longer sign in
	KindMoveUser:      {"move_user", wire.FifthLevel, always, newPayload[MoveUser]},
	KindPutWebhook:    {"put_webhook", wire.FifthLevel, never, newPayload[PutWebhook]},
	KindDeleteWebhook: {"delete_webhook", wire.FifthLevel, never, newPayload[DeleteWebhook]},
	KindAckWebhook:    {"ack_webhook", wire.FifthLevel, never, newPayload[AckWebhook]},
	KindNoteNodes:     {"note_nodes", wire.SixthLevel, never, newPayload[NoteNodes]},
	// the node's certificate is no longer accepted
	KindRemoveNode:  {"remove_node", wire.SixthLevel, always, newPayload[RemoveNode]},
	KindAllowNode:   {"allow_node", wire.SixthLevel, never, newPayload[AllowNode]},
	KindEndQuiet:    {"end_quiet", wire.SixthLevel, never, newPayload[EndQuiet]},
	KindStepMove:    {"step_move", wire.SeventhLevel, always, newPayload[StepMove]},
	KindNoteArchive: {"note_archive", wire.SeventhLevel, never, newPayload[NoteArchive]},
	KindStagePart:   {"stage_part", wire.SeventhLevel, never, newPayload[StagePart]},
	KindDropParts:   {"drop_parts", wire.SeventhLevel, never, newPayload[DropParts]},
	// revokes any keys left over from the organization's previous stay in this cluster
	KindArrive: {"arrive", wire.SeventhLevel, always, newPayload[Arrive]},
	KindReseal: {"reseal", wire.SeventhLevel, never, newPayload[Reseal]},
	// applications may still trust the old reference ID
	KindPutReferences: {"put_references", wire.EighthLevel, always, newPayload[PutReferences]},
	// only the ledger validates refresh tokens, so a lagging node cannot accept a revoked one
	KindRotateRefresh: {"rotate_refresh", wire.EighthLevel, never, newPayload[RotateRefresh]},
	KindPutBrand:      {"put_brand", wire.EighthLevel, never, newPayload[PutBrand]},

	KindImport:      {"import", wire.EighthLevel, always, newPayload[Import]}, // some steps may revoke access
	KindPutSCIMID:   {"put_scim_id", wire.EighthLevel, never, newPayload[PutSCIMID]},
	KindPutSCIMPath: {"put_scim_path", wire.EighthLevel, always, newPayload[PutSCIMPath]}, // the old path is no longer served
	KindPutLink:     {"put_link", wire.EighthLevel, never, newPayload[PutLink]},

	KindKeepNode: {"keep_node", wire.NinthLevel, never, newPayload[KeepNode]},

	KindFreezeOrganization: {"freeze_organization", wire.TenthLevel, never, newPayload[FreezeOrganization]},
}

// Kinds returns all known kinds.
func Kinds() []Kind {
	var kinds []Kind
	for kind := range table {
		if table[kind].payload != nil {
			kinds = append(kinds, Kind(kind))
		}
	}
	return kinds
}

// Level returns the level that introduced the kind.
func (k Kind) Level() uint64 { return table[k].level }

// String returns the kind's name, as used in logs and metric labels.
func (k Kind) String() string {
	if int(k) < len(table) && table[k].payload != nil {
		return table[k].name
	}
	return "kind_" + strconv.Itoa(int(k))
}
