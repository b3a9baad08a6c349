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
	KindRaiseLevel:         {"raise_level", wire.FirstLevel, neverRevokes, newPayload[RaiseLevel]},
	KindCreateOrganization: {"create_organization", wire.FirstLevel, neverRevokes, newPayload[CreateOrganization]},
	// may pause SCIM, change the plan or restrict sign-in
	KindUpdateOrganization: {"update_organization", wire.FirstLevel, alwaysRevokes, newPayload[UpdateOrganization]},
	KindDeleteOrganization: {"delete_organization", wire.FirstLevel, alwaysRevokes, newPayload[DeleteOrganization]},
	// may replace existing tokens
	KindCreateToken:      {"create_token", wire.FirstLevel, alwaysRevokes, newPayload[CreateToken]},
	KindRevokeToken:      {"revoke_token", wire.FirstLevel, alwaysRevokes, newPayload[RevokeToken]},
	KindPutConnection:    {"put_connection", wire.FirstLevel, alwaysRevokes, newPayload[PutConnection]},
	KindDeleteConnection: {"delete_connection", wire.FirstLevel, alwaysRevokes, newPayload[DeleteConnection]},
	KindCreateUser:       {"create_user", wire.FirstLevel, neverRevokes, newPayload[CreateUser]},
	KindReplaceUser:      {"replace_user", wire.FirstLevel, deactivatesOrAdopts, newPayload[ReplaceUser]},
	KindDeleteUser:       {"delete_user", wire.FirstLevel, alwaysRevokes, newPayload[DeleteUser]},
	KindCreateGroup:      {"create_group", wire.FirstLevel, neverRevokes, newPayload[CreateGroup]},
	KindUpdateGroup:      {"update_group", wire.FirstLevel, removesMembers, newPayload[UpdateGroup]},
	KindDeleteGroup:      {"delete_group", wire.FirstLevel, alwaysRevokes, newPayload[DeleteGroup]},
	KindOpenSession:      {"open_session", wire.FirstLevel, neverRevokes, newPayload[OpenSession]},
	KindCloseSession:     {"close_session", wire.FirstLevel, alwaysRevokes, newPayload[CloseSession]},
	// may remove features from plans
	KindPutSettings:          {"put_settings", wire.FirstLevel, alwaysRevokes, newPayload[PutSettings]},
	KindCreateSCIMClient:     {"create_client", wire.FirstLevel, neverRevokes, newPayload[CreateSCIMClient]},
	KindDeleteSCIMClient:     {"delete_client", wire.FirstLevel, alwaysRevokes, newPayload[DeleteSCIMClient]},
	KindTouchTokens:          {"touch_tokens", wire.FirstLevel, neverRevokes, newPayload[TouchTokens]},
	KindPutSchema:            {"put_schema", wire.FirstLevel, neverRevokes, newPayload[PutSchema]},
	KindDeleteSchema:         {"delete_schema", wire.FirstLevel, neverRevokes, newPayload[DeleteSchema]},
	KindStageMembers:         {"stage_members", wire.FirstLevel, neverRevokes, newPayload[StageMembers]},
	KindAppendSyncLog:        {"append_sync_log", wire.FirstLevel, neverRevokes, newPayload[AppendSyncLog]},
	KindMarkNotified:         {"mark_notified", wire.FirstLevel, neverRevokes, newPayload[MarkNotified]},
	KindRestoreUser:          {"restore_user", wire.FirstLevel, neverRevokes, newPayload[RestoreUser]},
	KindEraseUser:            {"erase_user", wire.FirstLevel, alwaysRevokes, newPayload[EraseUser]},
	KindConvertUsers:         {"convert_users", wire.FirstLevel, alwaysRevokes, newPayload[ConvertUsers]},
	KindRenameUsers:          {"rename_users", wire.FirstLevel, neverRevokes, newPayload[RenameUsers]},
	KindPutConnectionRequest: {"put_request", wire.SecondLevel, neverRevokes, newPayload[PutConnectionRequest]},
	// may disable a connection or replace its settings
	KindStepConnectionRequest:   {"step_request", wire.SecondLevel, alwaysRevokes, newPayload[StepConnectionRequest]},
	KindDeleteConnectionRequest: {"delete_request", wire.SecondLevel, neverRevokes, newPayload[DeleteConnectionRequest]},
	KindPutDomain:               {"put_domain", wire.SecondLevel, neverRevokes, newPayload[PutDomain]},
	KindCheckDomain:             {"look_domain", wire.SecondLevel, neverRevokes, newPayload[CheckDomain]},
	KindDeleteDomain:            {"delete_domain", wire.SecondLevel, alwaysRevokes, newPayload[DeleteDomain]},
	KindEndSessions:             {"end_sessions", wire.SecondLevel, alwaysRevokes, newPayload[EndSessions]},
	KindTouchSessions:           {"touch_sessions", wire.SecondLevel, neverRevokes, newPayload[TouchSessions]},
	KindCountAttempt:            {"count_attempt", wire.SecondLevel, neverRevokes, newPayload[CountAttempt]},
	KindPutPasskey:              {"put_passkey", wire.SecondLevel, neverRevokes, newPayload[PutPasskey]},
	KindDeletePasskey:           {"delete_passkey", wire.SecondLevel, alwaysRevokes, newPayload[DeletePasskey]},
	// invalidates the old codes
	KindPutRecovery:       {"put_recovery", wire.SecondLevel, alwaysRevokes, newPayload[PutRecovery]},
	KindOpenLocalSession:  {"open_local_session", wire.SecondLevel, neverRevokes, newPayload[OpenLocalSession]},
	KindDeleteLink:        {"delete_link", wire.SecondLevel, alwaysRevokes, newPayload[DeleteLink]},
	KindPutProvider:       {"put_provider", wire.SecondLevel, neverRevokes, newPayload[PutProvider]},
	KindPutSigningKey:     {"put_signing_key", wire.SecondLevel, neverRevokes, newPayload[PutSigningKey]},
	KindPutApplication:    {"put_application", wire.SecondLevel, alwaysRevokes, newPayload[PutApplication]},
	KindDeleteApplication: {"delete_application", wire.SecondLevel, alwaysRevokes, newPayload[DeleteApplication]},
	KindJoinSession:       {"join_session", wire.SecondLevel, neverRevokes, newPayload[JoinSession]},
	KindAckMessages:       {"finish_errands", wire.SecondLevel, neverRevokes, newPayload[AckMessages]},
	KindRemindSecret:      {"remind_secret", wire.SecondLevel, neverRevokes, newPayload[RemindSecret]},
	KindDeleteCredentials: {"delete_credentials", wire.SecondLevel, alwaysRevokes, newPayload[DeleteCredentials]},
	KindPutSetupLink:      {"put_setup_link", wire.SecondLevel, neverRevokes, newPayload[PutSetupLink]},
	KindRecordRefusals:    {"record_refusals", wire.SecondLevel, neverRevokes, newPayload[RecordRefusals]},
	KindOfferAlgorithm:    {"offer_algorithm", wire.SecondLevel, neverRevokes, newPayload[OfferAlgorithm]},
	KindPinAlgorithm:      {"pin_algorithm", wire.SecondLevel, neverRevokes, newPayload[PinAlgorithm]},
	KindPutRole:           {"put_role", wire.FourthLevel, neverRevokes, newPayload[PutRole]},
	KindDeleteRole:        {"delete_role", wire.FourthLevel, neverRevokes, newPayload[DeleteRole]},
	KindPutTeam:           {"put_team", wire.FourthLevel, neverRevokes, newPayload[PutTeam]},
	KindDeleteTeam:        {"delete_team", wire.FourthLevel, alwaysRevokes, newPayload[DeleteTeam]},
	// an override may lower a role
	KindChangeGrants:   {"change_grants", wire.FourthLevel, alwaysRevokes, newPayload[ChangeGrants]},
	KindPutAccess:      {"put_access", wire.FourthLevel, alwaysRevokes, newPayload[PutAccess]},
	KindRestoreLoss:    {"restore_loss", wire.FourthLevel, neverRevokes, newPayload[RestoreLoss]},
	KindEndRestored:    {"end_restored", wire.FourthLevel, alwaysRevokes, newPayload[EndRestored]},
	KindSendInvitation: {"send_invitation", wire.FourthLevel, neverRevokes, newPayload[SendInvitation]},
	// applications may still trust the old phone number
	KindPutPhone:         {"put_phone", wire.FourthLevel, alwaysRevokes, newPayload[PutPhone]},
	KindConfirmPhone:     {"confirm_phone", wire.FourthLevel, neverRevokes, newPayload[ConfirmPhone]},
	KindMoveRoot:         {"move_root", wire.FourthLevel, alwaysRevokes, newPayload[MoveRoot]}, // ends the root user's sessions
	KindStepProvisioning: {"step_scim", wire.FourthLevel, disablesSCIM, newPayload[StepProvisioning]},
	KindCreateKey:        {"create_key", wire.FifthLevel, neverRevokes, newPayload[CreateKey]},
	KindOpenKey:          {"open_key", wire.FifthLevel, neverRevokes, newPayload[OpenKey]},
	KindDeleteKey:        {"delete_key", wire.FifthLevel, alwaysRevokes, newPayload[DeleteKey]},
	KindNoteBackup:       {"note_backup", wire.FifthLevel, neverRevokes, newPayload[NoteBackup]},
	// the old email address can no longer be used to sign in
	KindMoveUser:      {"move_user", wire.FifthLevel, alwaysRevokes, newPayload[MoveUser]},
	KindPutWebhook:    {"put_webhook", wire.FifthLevel, neverRevokes, newPayload[PutWebhook]},
	KindDeleteWebhook: {"delete_webhook", wire.FifthLevel, neverRevokes, newPayload[DeleteWebhook]},
	KindAckWebhook:    {"ack_webhook", wire.FifthLevel, neverRevokes, newPayload[AckWebhook]},
	KindNoteNodes:     {"note_nodes", wire.SixthLevel, neverRevokes, newPayload[NoteNodes]},
	// the node's certificate is no longer accepted
	KindRemoveNode:  {"remove_node", wire.SixthLevel, alwaysRevokes, newPayload[RemoveNode]},
	KindAllowNode:   {"allow_node", wire.SixthLevel, neverRevokes, newPayload[AllowNode]},
	KindEndQuiet:    {"end_quiet", wire.SixthLevel, neverRevokes, newPayload[EndQuiet]},
	KindStepMove:    {"step_move", wire.SeventhLevel, alwaysRevokes, newPayload[StepMove]},
	KindNoteArchive: {"note_archive", wire.SeventhLevel, neverRevokes, newPayload[NoteArchive]},
	KindStagePart:   {"stage_part", wire.SeventhLevel, neverRevokes, newPayload[StagePart]},
	KindDropParts:   {"drop_parts", wire.SeventhLevel, neverRevokes, newPayload[DropParts]},
	// revokes any keys left over from when the organization was last hosted in this cluster
	KindArrive: {"arrive", wire.SeventhLevel, alwaysRevokes, newPayload[Arrive]},
	KindReseal: {"reseal", wire.SeventhLevel, neverRevokes, newPayload[Reseal]},
	// applications may still trust the old reference ID
	KindPutReferences: {"put_references", wire.EighthLevel, alwaysRevokes, newPayload[PutReferences]},
	// only the ledger validates refresh tokens, so a lagging node cannot accept a revoked one
	KindRotateRefresh: {"rotate_refresh", wire.EighthLevel, neverRevokes, newPayload[RotateRefresh]},
	KindPutBrand:      {"put_brand", wire.EighthLevel, neverRevokes, newPayload[PutBrand]},

	KindImport:      {"import", wire.EighthLevel, alwaysRevokes, newPayload[Import]}, // some steps may revoke access
	KindPutSCIMID:   {"put_scim_id", wire.EighthLevel, neverRevokes, newPayload[PutSCIMID]},
	KindPutSCIMPath: {"put_scim_path", wire.EighthLevel, alwaysRevokes, newPayload[PutSCIMPath]}, // the old path is no longer served
	KindPutLink:     {"put_link", wire.EighthLevel, neverRevokes, newPayload[PutLink]},

	KindKeepNode: {"keep_node", wire.NinthLevel, neverRevokes, newPayload[KeepNode]},

	KindFreezeOrganization: {"freeze_organization", wire.TenthLevel, neverRevokes, newPayload[FreezeOrganization]},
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
