package fsm

import (
	"bytes"
	"encoding/hex"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

var update = flag.Bool("update", false, "regenerate the unreleased golden replays")

// replay is a recorded log that is checked into the repository. It consists of hex-encoded entries, one per line, and
// the expected digest after each entry.
//
// The log starts with a scenario, which is a sequence of commands from the command package's golden files. The commands
// are ordered so that their version checks pass.
type replay struct {
	name     string
	released bool // if true, -update does not regenerate the files
	scenario []string
}

// replays lists all recorded logs. Together, they cover every kind of command.
var replays = []replay{
	{"replay", true, []string{
		"raise_level", "create_organization", "update_organization", "create_client", "create_token", "put_connection",
		"create_user",
		"replace_user", "create_group", "update_group", "open_session", "close_session", "delete_group", "delete_user",
		"restore_user", "stage_members", "create_group_2", "stage_members_2", "update_group_2", "append_sync_log",
		"mark_notified",
		"convert_users", "rename_users", "delete_user_2", "erase_user", "create_user_2", "delete_user_3",
		"delete_connection", "put_settings", "touch_tokens", "put_schema", "delete_schema",
		"revoke_token", "delete_client", "delete_organization",
	}},
	{"replay_2_connections", true, []string{
		"raise_level_2", "create_organization_2", "put_application_2", "put_signing_key", "put_signing_key_2", "put_provider",
		"put_connection_3", "put_domain", "look_domain", "put_request", "put_request_2", "step_request", "step_request_2",
		"step_request_3", "update_organization_2", "create_user_3",
		"step_request_4", "delete_request", "delete_domain", "delete_application",
		"put_provider_2", "put_provider_3",
	}},
	{"replay_2_sessions", true, []string{
		"raise_level_2", "create_organization", "update_organization", "create_user", "put_connection_2", "put_application",
		"open_session_2", "join_session", "touch_sessions", "put_setup_link", "put_passkey", "put_recovery",
		"open_local_session", "delete_passkey",
		"delete_credentials", "count_attempt", "count_attempt_2", "remind_secret", "record_refusals", "end_sessions",
		"end_sessions_2", "delete_link",
		"offer_algorithm", "pin_algorithm", "finish_errands",
	}},
	{"replay_5_connections", true, []string{
		"raise_level_5", "create_organization_2", "create_user_3", "put_application_3", "put_connection_4", "put_request_3",
		"put_settings_2", "open_session_3", "append_sync_log_2", "record_refusals_2",
	}},
	{"replay_5_access", true, []string{
		"raise_level_5", "create_organization", "update_organization", "put_role", "put_team", "put_team_2",
		"create_user", "change_grants",
		"create_group", "update_group", "put_access", "delete_team", "put_role_2", "delete_role", "delete_group",
		"restore_loss", "end_restored",
		"convert_users",
		"put_phone", "confirm_phone",
	}},
	{"replay_5_root", true, []string{
		"raise_level_5", "create_organization", "update_organization", "put_setup_link", "put_passkey", "put_recovery",
		"open_local_session",
		"move_root", "move_root_2",
	}},
	{"replay_5_scim", true, []string{"raise_level_5", "create_organization", "step_scim", "step_scim_2", "put_request_4"}},
	{"replay_5_raised", true, []string{ // a SCIM user is converted before the ledger reaches v0.5
		"raise_level", "create_organization", "update_organization", "create_client", "create_token", "put_connection",
		"create_user",
		"replace_user", "create_group", "convert_users", "raise_level_5", "put_team", "put_team_2", "put_role", "change_grants",
	}},
	{"replay_5_invitations", true, []string{ // a provisioned user replaces the invited user
		"raise_level_5", "create_organization", "put_role", "put_team", "create_user_4", "send_invitation", "create_user",
	}},
	{
		"replay_5", true,
		[]string{
			"raise_level_5", "create_organization", "create_key", "create_key_2", "open_key", "delete_key",
			"update_organization_3", "note_backup", "put_webhook", "create_user", "ack_webhook", "delete_webhook",
		},
	},
	{"replay_5_people", true, []string{
		"raise_level_5", "create_organization", "update_organization", "create_client", "create_token",
		"put_connection", "create_user", "move_user",
	}},
	{"replay_5_feed", true, []string{ // the digests include feed events
		"raise_level_5", "create_organization", "update_organization", "put_connection", "put_role", "put_team",
		"put_team_2", "create_user",
		"create_group", "update_group", "change_grants", "put_access", "delete_group", "delete_user", "erase_user",
		"delete_connection", "delete_organization",
	}},
	{"replay_8_losses", true, []string{ // new mappings revoke a team, the group is deleted, and part of the loss is restored
		"raise_level_8", "create_organization", "update_organization", "put_role", "put_team", "put_team_2",
		"create_user", "change_grants", "create_group", "update_group",
		"put_access", "delete_group", "restore_loss_2",
	}},
	{"replay_8_webhook", true, []string{"raise_level_8", "create_organization", "put_webhook", "ack_webhook_2"}},
	{"replay_8_connections", true, []string{ // settings that the request omits stay unchanged
		"raise_level_8", "create_organization_2", "put_application_2", "put_signing_key", "put_signing_key_2",
		"put_provider", "put_connection_3",
		"put_domain", "look_domain", "put_connection_5", "put_request_5", "step_request", "step_request_2", "step_request_3",
	}},
	{"replay_8_region", true, []string{"raise_level_8", "note_nodes", "remove_node", "allow_node", "end_quiet"}},
	{
		"replay_8_erasure", true,
		[]string{
			"raise_level_8", "create_organization", "update_organization", "create_client", "create_token",
			"put_connection", "create_user", "replace_user", "delete_user", "erase_user",
		},
	},
	{"replay_8_move", true, []string{ // the organization moves out and back in
		"raise_level_8", "create_organization", "step_move", "step_move_2", "note_archive", "step_move_3",
		"step_move_4", "drop_parts", "stage_part", "arrive",
		"create_user", "put_connection", "reseal", "delete_organization",
	}},
	{
		"replay_8", true,
		[]string{"raise_level_8", "create_organization", "update_organization", "create_user", "put_references"},
	},
	{"replay_8_brand", true, []string{"raise_level_8", "create_organization", "put_brand"}},
	{
		"replay_8_import", true,
		[]string{
			"raise_level_8", "create_organization", "put_connection", "import", "put_scim_id", "put_scim_path", "put_link",
		},
	},
	{"replay_8_tokens", true, []string{ // one refresh token is used in order, and another out of order
		"raise_level_8", "create_organization", "update_organization", "create_user", "put_connection_2",
		"put_application_4", "open_session_2",
		"join_session_2", "rotate_refresh", "rotate_refresh_2", "put_signing_key_3",
	}},
	{"replay_14_divergence", true, []string{"raise_level_14", "keep_node"}},
	{"replay_14_erasure", true, []string{
		"raise_level_14", "create_organization", "update_organization", "create_client", "create_token",
		"put_connection", "create_user", "move_user",
		"append_sync_log", "delete_user_2", "erase_user",
	}},
	{"replay_14_unverified", true, []string{"raise_level_14", "create_organization", "put_connection", "import_2", "import_3"}},
	{
		"replay_14_deletion", true,
		[]string{"raise_level_14", "create_organization", "freeze_organization", "delete_organization_2"},
	},
	{
		"replay_14_permissions", true,
		[]string{"raise_level_14", "create_organization", "create_key_4", "create_user_protecting_owners"},
	},
	{"replay_14_applications", true, []string{"raise_level_14", "put_application_5", "put_application_6"}},
	{"replay_14_apis", true, []string{ // an application is deleted while the API lists it
		"raise_level_14", "create_organization", "put_application_5", "put_application_6", "put_api",
		"create_machine_client", "delete_application", "delete_machine_client", "delete_api",
	}},
	{"replay_14_revocation", true, []string{
		"raise_level_14", "create_organization", "update_organization", "create_user", "put_connection_2",
		"put_application_4", "open_session_2", "join_session_2", "revoke_app_tokens",
	}},
	{"replay_14_lineage", true, []string{
		"raise_level_14", "create_organization", "update_organization", "create_user", "put_connection_2",
		"put_application_4", "open_session_2", "join_session_2", "open_session_4",
	}},
	{"replay_14_audit", true, []string{
		"raise_level_14", "create_organization", "update_organization", "create_user", "convert_users", "note_recovery",
	}},
	{"replay_14_onboarding", true, []string{ // the last step of the request activates it
		"raise_level_14", "put_settings_3", "create_organization", "put_domain", "put_request_6", "record_test_sign_in",
		"look_domain", "step_request", "create_user_5",
	}},
	{"replay_14_activity", true, []string{
		"raise_level_14", "create_organization", "update_organization", "create_user", "put_connection_2",
		"put_application_4", "open_session_2", "record_refusals", "append_sync_log", "delete_user_2",
	}},
	{"replay_14_raised", true, []string{ // the organization exists before its activity is counted
		"raise_level_8", "create_organization", "update_organization", "create_user", "put_connection_2",
		"raise_level_14", "open_session_2",
	}},
	{"replay_14_groups", true, []string{
		"raise_level_14", "create_organization", "put_connection_6", "create_user_3", "put_request_7", "open_session_5",
		"open_session_6", "open_session_7", "open_session_8",
	}},
	{"replay_14", true, []string{ // an invitation expires during the random entries, which records the hash of its address
		"raise_level_14", "create_organization", "create_user_6",
	}},
	{"replay_24_links", true, []string{ // a link gets a permanent ID, is replaced, and is retired with its connection
		"raise_level_24", "create_organization", "put_connection_6", "create_user_3", "open_session_5", "open_session_9",
		"open_session_10", "put_connection_7", "put_request_8", "put_request_9", "delete_link_2", "delete_link_3",
	}},
	{"replay_24_copy", true, []string{ // a test copy arrives
		"raise_level_24", "stage_part", "arrive_3",
	}},
	{"replay_24_raised", true, []string{ // rows of v0.19 keep their frames, and later ones go into segments
		"raise_level_14", "create_organization", "put_connection_6", "create_user_3", "open_session_5", "raise_level_24",
		"open_session_9", "put_connection_7", "put_settings_4",
	}},
	{"replay_24_providers", true, []string{"raise_level_24", "put_provider", "touch_providers", "drop_providers"}},
	{"replay_24_credentials", true, []string{
		"raise_level_24", "create_organization", "update_organization", "create_client", "create_token", "touch_tokens", "revoke_token",
		"delete_client", "record_rejections",
	}},
	{"replay_24_teams", true, []string{
		"raise_level_24", "create_organization", "update_organization", "create_user", "create_group", "put_access_2", "put_access_3",
	}},
	{"replay_24_secrets", true, []string{
		"raise_level_24", "create_organization", "update_organization", "create_client_2", "remind_client_secret", "rotate_client_secret",
		"finish_client_rotation", "put_connection", "put_legacy",
	}},
	{"replay_24_google", true, []string{
		"raise_level_24", "create_organization", "connect_google", "select_google", "report_google_run", "request_google_run",
		"request_google_run_2", "begin_google_run", "disconnect_google",
	}},
	{"replay_24_invitations", true, []string{"raise_level_24", "create_organization", "update_organization", "create_user_7", "create_user_8"}},
	{"replay_24_readmission", true, []string{"raise_level_24", "create_organization", "connect_google_2", "begin_google_run_2"}},
	{"replay_24_erasure", true, []string{"raise_level_24", "create_organization", "create_user_7", "put_connection_8", "put_link_2", "delete_user_5"}},
	{"replay_24", true, []string{
		"raise_level_24", "create_organization", "create_user_9", "put_connection_8", "put_link_2", "connect_google_2",
		"begin_google_run_3", "delete_user_5",
	}},
	{"replay_25", true, []string{
		"raise_level_25", "create_organization", "create_user_7", "put_connection_8", "replace_user_3", "replace_user_4", "confirm_user",
		"replace_user_5", "block_user", "confirm_user_2", "hold_sign_in", "remind_holds", "decline_hold", "allow_account", "link_account",
		"allow_takeover", "note_new_ids", "record_refusals_3",
	}},
	{"replay_26_decisions", true, []string{
		"raise_level_26", "create_organization", "create_user_7", "put_connection_8", "replace_user_3", "replace_user_4", "block_user",
		"confirm_user_3", "create_user_11", "confirm_user_4", "hold_sign_in", "decline_hold",
	}},
	{"replay_25_credentials", true, []string{
		"raise_level_25", "create_organization", "create_client", "create_token", "touch_tokens", "delete_client", "mark_credential_retired",
	}},
	{"replay_25_certificates", true, []string{
		"raise_level_25", "create_organization", "put_connection_9", "note_certificate_switch", "put_request_10",
		"record_connection_test",
	}},
	{"replay_25_google", true, []string{
		"raise_level_25", "create_organization", "create_user_7", "put_connection_8", "connect_google_3", "select_google_2",
		"begin_google_run_4", "answer_google_question", "begin_google_run_5", "report_google_run_2",
	}},
	{"replay_25_last_sign_in", true, []string{ // one sign-in is read from the log, and the next one is stored at once
		"raise_level_24", "create_organization", "put_connection_6", "create_user_3", "open_session_5", "raise_level_25",
		"create_user_7", "open_session_9",
	}},
	{"replay_25_sign_in", true, []string{
		"raise_level_25", "create_organization", "create_user_7", "put_connection_8", "record_refusals_4",
	}},
	{"replay_25_import", true, []string{ // a sign-in replaces the imported groups
		"raise_level_25", "create_organization", "put_connection_6", "create_user_3", "add_sign_in_groups", "open_session_5",
	}},
	{"replay_25_agent", true, []string{ // the owner's limits shorten the grant
		"raise_level_25", "create_organization", "put_connection_6", "create_user_3", "open_session_5", "put_application_7",
		"open_agent_grant", "update_organization_5",
	}},
	{"replay_25_assertion", true, []string{
		"raise_level_25", "create_organization", "put_connection_10", "create_user", "put_application_7", "open_asserted_grant",
		"put_request_11",
	}},
	{"replay_25_stream", true, []string{"raise_level_25", "create_organization", "put_webhook_3", "ack_webhook_3", "create_user_7"}},
	{"replay_25_replacement", true, []string{
		"raise_level_25", "create_organization", "put_connection_6", "create_user", "create_user_7", "start_replacement",
		"put_connection_7", "start_handover", "record_claims", "record_claims_2", "remove_leftover", "end_replacement",
	}},
	{"replay_26_google_leaving", true, []string{
		"raise_level_26", "create_organization", "create_user_7", "put_connection_8", "connect_google_3", "report_google_run_3",
	}},
	{"replay_25_time", true, []string{
		"raise_level_25", "create_organization", "create_user_7", "put_connection_8", "connect_google_3", "note_time_jump", "repair_time",
	}},
	{"replay_25_random", true, []string{"raise_level_25"}}, // has 400 random entries
	{"replay_26_holder", true, []string{ // the key's holder is no owner at the upgrade
		"raise_level_25", "create_organization", "create_user", "create_key_4", "raise_level_26", "announce_keys", "adopt_key",
	}},
	{"replay_26_subdomains", true, []string{"raise_level_26", "create_organization", "add_subdomains", "record_domain_change"}},
	{"replay_26_scim_create", true, []string{ // a deactivated user returns under another name
		"raise_level_26", "create_organization", "create_user_10", "replace_user_6",
	}},
	{"replay_26_scim_user_groups", true, []string{
		"raise_level_26", "create_organization", "put_connection_11", "create_user", "put_request_12", "open_session_14",
		"put_connection_12", "open_session_15",
	}},
	{"replay_26_profile", true, []string{ // a derived address is in doubt while another user has it
		"raise_level_26", "create_organization", "put_connection_13", "create_user_14", "open_session_16", "put_request_13",
		"create_user_12", "update_organization_7", "create_user_13", "delete_user_6",
	}},
	{"replay_26_break_glass", true, []string{
		"raise_level_26", "create_organization", "update_organization_6", "create_user", "delete_user_2", "clear_break_glass_mark",
	}},
	{"replay_26_restored", true, []string{ // access is restored before the upgrade, and made manual after it
		"raise_level_8", "create_organization", "update_organization", "put_role", "put_team", "put_team_2",
		"create_user", "change_grants", "create_group", "update_group", "put_access", "delete_group", "restore_loss_2",
		"raise_level_26", "remind_restored", "keep_restored",
	}},
	{"replay_27_settled", false, []string{ // restored access is ended, and then restored on request
		"raise_level_8", "create_organization", "update_organization", "put_role", "put_team", "put_team_2",
		"create_user", "change_grants", "create_group", "update_group", "put_access", "delete_group", "restore_loss_2",
		"raise_level_27", "end_restored_2", "restore_loss_3",
	}},
	{"replay_26_client_keys", true, []string{"raise_level_26", "use_client_assertion", "put_settings_6"}},
	{"replay_26_link_batch", true, []string{
		"raise_level_26", "create_organization", "put_connection_6", "create_user_3", "open_session_5", "delete_link_4",
	}},
	{"replay_26_teams", true, []string{
		"raise_level_26", "create_organization", "create_user", "create_group", "update_group_3", "put_team_4", "confirm_group_ids",
	}},
	{"replay_27_changed_group", false, []string{
		"raise_level_27", "create_organization", "create_user", "create_group", "update_group_3", "put_team_4", "confirm_group_ids",
	}},
	{"replay_27_white_space", false, []string{"raise_level_26", "create_organization", "create_user_15", "raise_level_27"}},
	{"replay_26", true, []string{"raise_level_25", "create_organization", "create_user", "raise_level_26"}},
	{"replay_27_authors", false, []string{
		"raise_level_26", "create_organization", "create_user", "create_key_4", "put_webhook", "raise_level_27",
		"create_key_5", "create_token_3", "put_webhook_6", "delete_key_2", "update_organization",
	}},
	{"replay_27_twins", false, []string{ // a block reaches the twin and the break-glass account at two aliases
		"raise_level_27", "create_organization", "update_organization_6", "create_user_3", "create_user_16", "block_user",
	}},
	{"replay_27", false, []string{"raise_level_26", "create_organization", "create_user", "raise_level_27"}},
}

func (r replay) logPath() string     { return filepath.Join("testdata", r.name+".log") }
func (r replay) digestsPath() string { return filepath.Join("testdata", r.name+".digests") }

// TestReplay_golden applies the checked-in logs and compares the digest after each entry with the recorded one. A
// difference means that this binary would diverge from nodes that run an older release.
func TestReplay_golden(t *testing.T) {
	applied := make(map[command.Kind]int)
	for _, r := range replays {
		t.Run(r.name, func(t *testing.T) {
			if *update && !r.released {
				r.write(t)
			}
			r.check(t, applied)
		})
	}
	for _, kind := range command.AllKinds() {
		if applied[kind] == 0 {
			t.Errorf("no golden replay applies %s: run with -update after giving it a golden command", kind)
		}
	}
}

func (r replay) check(t *testing.T, applied map[command.Kind]int) {
	entries := r.readEntries(t)
	want := readGoldenLines(t, r.digestsPath())
	if len(entries) != len(want) || len(entries) < len(r.scenario) {
		t.Fatalf("%d entries and %d digests", len(entries), len(want))
	}
	f := newFSM(t)
	for i, data := range entries {
		results := apply(t, f, uint64(i+1), data)
		entry, _ := command.DecodeEntry(data)
		for j, c := range entry.Commands {
			if results[j].Error == nil {
				applied[c.Payload.Kind()]++
			}
		}
		if got := fmt.Sprintf("%x", f.View().Digest()); got != want[i] {
			t.Fatalf("entry %d: digest %s, want %s", i+1, got, want[i])
		}
	}
	if err := f.View().Check(); err != nil {
		t.Error(err)
	}
}

func (r replay) readEntries(t *testing.T) (entries [][]byte) {
	t.Helper()
	for _, text := range readGoldenLines(t, r.logPath()) {
		data, err := hex.DecodeString(text)
		if err != nil {
			t.Fatal(err)
		}
		entries = append(entries, data)
	}
	return entries
}

// write records a new log. The log has one entry for each command of the scenario, followed by random entries.
func (r replay) write(t *testing.T) {
	t.Helper()
	f, gen := newFSM(t), newGenerator(2024)
	var log, digests strings.Builder
	add := func(data []byte) {
		apply(t, f, uint64(log.Len()+1), data)
		fmt.Fprintf(&log, "%x\n", data)
		fmt.Fprintf(&digests, "%x\n", f.View().Digest())
	}
	for i, data := range r.encodeCommands(t) {
		entry := command.Entry{
			Region: testIdentity.Region, Cluster: testIdentity.Cluster, At: testEpoch + directory.Time(i),
			Commands: [][]byte{data},
		}
		add(entry.Encode())
	}
	gen.now += 1_000_000
	for range 60 {
		data, _ := gen.nextEntry(f.View())
		add(data)
	}
	for path, text := range map[string]string{r.logPath(): log.String(), r.digestsPath(): digests.String()} {
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// encodeCommands returns the encoded commands of the scenario.
func (r replay) encodeCommands(t *testing.T) [][]byte {
	t.Helper()
	var commands [][]byte
	for _, name := range r.scenario {
		text := strings.Join(readGoldenLines(t, filepath.Join("command", "testdata", name+".hex")), "")
		data, err := hex.DecodeString(text)
		if err != nil {
			t.Fatal(err)
		}
		commands = append(commands, data)
	}
	return commands
}

// Every command of a scenario must succeed. Otherwise the replays would only exercise error paths.
func TestReplay_allScenarioCommandsSucceed(t *testing.T) {
	for _, r := range replays {
		f := newFSM(t)
		for i, data := range r.encodeCommands(t) {
			entry := command.Entry{
				Region: testIdentity.Region, Cluster: testIdentity.Cluster, At: testEpoch + directory.Time(i), Commands: [][]byte{data},
			}
			if got := apply(t, f, uint64(i+1), entry.Encode())[0]; got.Error != nil || got.Seq != uint64(i+1) {
				t.Errorf("%s: command %d, %s: %+v", r.name, i+1, r.scenario[i], got)
			}
		}
		if err := f.View().Check(); err != nil {
			t.Error(err)
		}
	}
}

func readGoldenLines(t *testing.T, path string) []string {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return strings.Fields(string(bytes.TrimSpace(data)))
}
