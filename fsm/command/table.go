package command

import (
	"strconv"

	"domicile/fsm/wire"
)

// Levels from which on a ledger takes what came with them; services ask View.Level. New kinds, fields and rules
// need one that is not released yet: what a released level has never changes.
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

// MaxLevel is the newest level that this binary can apply. A node stops at an entry or snapshot above it.
const MaxLevel = TenthLevel

// row describes one kind.
type row struct {
	name    string             // in logs and metrics
	level   uint64             // at which it came
	takes   func(Payload) bool // see Command.TakesAway
	payload func() Payload     // makes an empty one for decoding
}

// made makes an empty payload of a type.
func made[T any, P interface {
	*T
	Payload
}]() Payload {
	return P(new(T))
}

// table has one row per kind; a kind without a row is unknown.
var table = [...]row{
	KindRaiseLevel:              {"raise_level", wire.FirstLevel, never, made[RaiseLevel]},
	KindCreateOrganization:      {"create_organization", wire.FirstLevel, never, made[CreateOrganization]},
	KindUpdateOrganization:      {"update_organization", wire.FirstLevel, always, made[UpdateOrganization]}, // paused, another plan, stricter sign-in
	KindDeleteOrganization:      {"delete_organization", wire.FirstLevel, always, made[DeleteOrganization]},
	KindCreateToken:             {"create_token", wire.FirstLevel, always, made[CreateToken]}, // it may replace the only one
	KindRevokeToken:             {"revoke_token", wire.FirstLevel, always, made[RevokeToken]},
	KindPutConnection:           {"put_connection", wire.FirstLevel, always, made[PutConnection]},
	KindDeleteConnection:        {"delete_connection", wire.FirstLevel, always, made[DeleteConnection]},
	KindCreateUser:              {"create_user", wire.FirstLevel, never, made[CreateUser]},
	KindReplaceUser:             {"replace_user", wire.FirstLevel, deactivates, made[ReplaceUser]},
	KindDeleteUser:              {"delete_user", wire.FirstLevel, always, made[DeleteUser]},
	KindCreateGroup:             {"create_group", wire.FirstLevel, never, made[CreateGroup]},
	KindUpdateGroup:             {"update_group", wire.FirstLevel, removesMembers, made[UpdateGroup]},
	KindDeleteGroup:             {"delete_group", wire.FirstLevel, always, made[DeleteGroup]},
	KindOpenSession:             {"open_session", wire.FirstLevel, never, made[OpenSession]},
	KindCloseSession:            {"close_session", wire.FirstLevel, always, made[CloseSession]},
	KindPutSettings:             {"put_settings", wire.FirstLevel, always, made[PutSettings]}, // the plans' features
	KindCreateSCIMClient:        {"create_client", wire.FirstLevel, never, made[CreateSCIMClient]},
	KindDeleteSCIMClient:        {"delete_client", wire.FirstLevel, always, made[DeleteSCIMClient]},
	KindTouchTokens:             {"touch_tokens", wire.FirstLevel, never, made[TouchTokens]},
	KindPutSchema:               {"put_schema", wire.FirstLevel, never, made[PutSchema]},
	KindDeleteSchema:            {"delete_schema", wire.FirstLevel, never, made[DeleteSchema]},
	KindStageMembers:            {"stage_members", wire.FirstLevel, never, made[StageMembers]},
	KindAppendSyncLog:           {"append_sync_log", wire.FirstLevel, never, made[AppendSyncLog]},
	KindMarkNotified:            {"mark_notified", wire.FirstLevel, never, made[MarkNotified]},
	KindRestoreUser:             {"restore_user", wire.FirstLevel, never, made[RestoreUser]},
	KindEraseUser:               {"erase_user", wire.FirstLevel, always, made[EraseUser]},
	KindConvertUsers:            {"convert_users", wire.FirstLevel, always, made[ConvertUsers]},
	KindRenameUsers:             {"rename_users", wire.FirstLevel, never, made[RenameUsers]},
	KindPutConnectionRequest:    {"put_request", wire.SecondLevel, never, made[PutConnectionRequest]},
	KindStepConnectionRequest:   {"step_request", wire.SecondLevel, always, made[StepConnectionRequest]}, // it may disable a connection or replace its settings
	KindDeleteConnectionRequest: {"delete_request", wire.SecondLevel, never, made[DeleteConnectionRequest]},
	KindPutDomain:               {"put_domain", wire.SecondLevel, never, made[PutDomain]},
	KindCheckDomain:             {"look_domain", wire.SecondLevel, never, made[CheckDomain]},
	KindDeleteDomain:            {"delete_domain", wire.SecondLevel, always, made[DeleteDomain]},
	KindEndSessions:             {"end_sessions", wire.SecondLevel, always, made[EndSessions]},
	KindTouchSessions:           {"touch_sessions", wire.SecondLevel, never, made[TouchSessions]},
	KindCountAttempt:            {"count_attempt", wire.SecondLevel, never, made[CountAttempt]},
	KindPutPasskey:              {"put_passkey", wire.SecondLevel, never, made[PutPasskey]},
	KindDeletePasskey:           {"delete_passkey", wire.SecondLevel, always, made[DeletePasskey]},
	KindPutRecovery:             {"put_recovery", wire.SecondLevel, always, made[PutRecovery]}, // the codes before end
	KindOpenLocalSession:        {"open_local_session", wire.SecondLevel, never, made[OpenLocalSession]},
	KindDeleteLink:              {"delete_link", wire.SecondLevel, always, made[DeleteLink]},
	KindPutProvider:             {"put_provider", wire.SecondLevel, never, made[PutProvider]},
	KindPutSigningKey:           {"put_signing_key", wire.SecondLevel, never, made[PutSigningKey]},
	KindPutApplication:          {"put_application", wire.SecondLevel, always, made[PutApplication]},
	KindDeleteApplication:       {"delete_application", wire.SecondLevel, always, made[DeleteApplication]},
	KindJoinSession:             {"join_session", wire.SecondLevel, never, made[JoinSession]},
	KindAckMessages:             {"finish_errands", wire.SecondLevel, never, made[AckMessages]},
	KindRemindSecret:            {"remind_secret", wire.SecondLevel, never, made[RemindSecret]},
	KindDeleteCredentials:       {"delete_credentials", wire.SecondLevel, always, made[DeleteCredentials]},
	KindPutSetupLink:            {"put_setup_link", wire.SecondLevel, never, made[PutSetupLink]},
	KindRecordRefusals:          {"record_refusals", wire.SecondLevel, never, made[RecordRefusals]},
	KindOfferAlgorithm:          {"offer_algorithm", wire.SecondLevel, never, made[OfferAlgorithm]},
	KindPinAlgorithm:            {"pin_algorithm", wire.SecondLevel, never, made[PinAlgorithm]},
	KindPutRole:                 {"put_role", wire.FourthLevel, never, made[PutRole]},
	KindDeleteRole:              {"delete_role", wire.FourthLevel, never, made[DeleteRole]},
	KindPutTeam:                 {"put_team", wire.FourthLevel, never, made[PutTeam]},
	KindDeleteTeam:              {"delete_team", wire.FourthLevel, always, made[DeleteTeam]},
	KindChangeGrants:            {"change_grants", wire.FourthLevel, always, made[ChangeGrants]}, // an override may be one down
	KindPutAccess:               {"put_access", wire.FourthLevel, always, made[PutAccess]},
	KindRestoreLoss:             {"restore_loss", wire.FourthLevel, never, made[RestoreLoss]},
	KindEndRestored:             {"end_restored", wire.FourthLevel, always, made[EndRestored]},
	KindSendInvitation:          {"send_invitation", wire.FourthLevel, never, made[SendInvitation]},
	KindPutPhone:                {"put_phone", wire.FourthLevel, always, made[PutPhone]}, // applications may trust the number before
	KindConfirmPhone:            {"confirm_phone", wire.FourthLevel, never, made[ConfirmPhone]},
	KindMoveRoot:                {"move_root", wire.FourthLevel, always, made[MoveRoot]}, // the root user's sessions end
	KindStepProvisioning:        {"step_scim", wire.FourthLevel, turnsOff, made[StepProvisioning]},
	KindCreateKey:               {"create_key", wire.FifthLevel, never, made[CreateKey]},
	KindOpenKey:                 {"open_key", wire.FifthLevel, never, made[OpenKey]},
	KindDeleteKey:               {"delete_key", wire.FifthLevel, always, made[DeleteKey]},
	KindNoteBackup:              {"note_backup", wire.FifthLevel, never, made[NoteBackup]},
	KindMoveUser:                {"move_user", wire.FifthLevel, always, made[MoveUser]}, // the address before signs in no more
	KindPutWebhook:              {"put_webhook", wire.FifthLevel, never, made[PutWebhook]},
	KindDeleteWebhook:           {"delete_webhook", wire.FifthLevel, never, made[DeleteWebhook]},
	KindAckWebhook:              {"ack_webhook", wire.FifthLevel, never, made[AckWebhook]},
	KindNoteNodes:               {"note_nodes", wire.SixthLevel, never, made[NoteNodes]},
	KindRemoveNode:              {"remove_node", wire.SixthLevel, always, made[RemoveNode]}, // its certificate opens nothing any more
	KindAllowNode:               {"allow_node", wire.SixthLevel, never, made[AllowNode]},
	KindEndQuiet:                {"end_quiet", wire.SixthLevel, never, made[EndQuiet]},
	KindStepMove:                {"step_move", wire.SeventhLevel, always, made[StepMove]},
	KindNoteArchive:             {"note_archive", wire.SeventhLevel, never, made[NoteArchive]},
	KindStagePart:               {"stage_part", wire.SeventhLevel, never, made[StagePart]},
	KindDropParts:               {"drop_parts", wire.SeventhLevel, never, made[DropParts]},
	KindArrive:                  {"arrive", wire.SeventhLevel, always, made[Arrive]}, // keys that it left here before end
	KindReseal:                  {"reseal", wire.SeventhLevel, never, made[Reseal]},
	KindPutReferences:           {"put_references", wire.EighthLevel, always, made[PutReferences]}, // applications may trust the one before
	KindRotateRefresh:           {"rotate_refresh", wire.EighthLevel, never, made[RotateRefresh]},  // only the ledger judges these tokens
	KindPutBrand:                {"put_brand", wire.EighthLevel, never, made[PutBrand]},

	KindImport:      {"import", wire.EighthLevel, always, made[Import]}, // as some of its steps
	KindPutSCIMID:   {"put_scim_id", wire.EighthLevel, never, made[PutSCIMID]},
	KindPutSCIMPath: {"put_scim_path", wire.EighthLevel, always, made[PutSCIMPath]}, // the path before is served no more
	KindPutLink:     {"put_link", wire.EighthLevel, never, made[PutLink]},

	KindKeepNode: {"keep_node", wire.NinthLevel, never, made[KeepNode]},

	KindFreezeOrganization: {"freeze_organization", wire.TenthLevel, never, made[FreezeOrganization]},
}

// Kinds lists every known kind.
func Kinds() []Kind {
	var kinds []Kind
	for kind := range table {
		if table[kind].payload != nil {
			kinds = append(kinds, Kind(kind))
		}
	}
	return kinds
}

// Level returns the level at which the kind came.
func (k Kind) Level() uint64 { return table[k].level }

// String names the kind for logs and metric labels.
func (k Kind) String() string {
	if int(k) < len(table) && table[k].payload != nil {
		return table[k].name
	}
	return "kind_" + strconv.Itoa(int(k))
}
