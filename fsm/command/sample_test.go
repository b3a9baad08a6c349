package command_test

import (
	"bytes"
	"fmt"
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/internal/seal"
)

// level1Samples are the sample commands for level 1, which has been released. TestReplay_golden in package fsm applies
// them in this order.
var level1Samples = []command.Payload{
	&command.RaiseLevel{Level: 1},
	&command.CreateOrganization{OrganizationFields: command.OrganizationFields{
		Slug: "acme", Name: "Acme", Domains: []string{"acme.example"}, Profile: directory.ProfileInterop,
	}},
	&command.UpdateOrganization{ExpectVersion: 2, OrganizationFields: command.OrganizationFields{
		Slug: "acme-corp", Name: "Acme Corporation", Domains: []string{"acme.example", "acme.test"},
		RootEmail: "root@acme.example", Profile: directory.ProfileEntra,
		SCIM: directory.SCIMActive, SCIMPaused: true, Principal: "Acme's Entra", DeletePolicy: directory.PolicyDeactivate,
		SingleToken: true, Plan: "enterprise",
	}},
	&command.CreateSCIMClient{
		ID: "client-1", Name: "Okta", SecretHash: sampleHash(7),
		RedirectURIs: []string{"https://okta.example/callback", "http://[::1]/"},
	},
	&command.CreateToken{
		Tokens: []command.NewToken{
			{
				ID: "token-1", Hash: sampleHash(1), Name: "Okta", Hint: "x7Qz", Expires: start + 3600_000_000,
				Kind: directory.TokenAccess, Client: "client-1",
			},
			{ID: "token-2", Hash: sampleHash(4), Name: "Okta", Hint: "p3Aa", Kind: directory.TokenRefresh, Client: "client-1"},
		},
		Consume: sampleHash(5), ConsumeExpiry: start + 600_000_000,
	},
	&command.PutConnection{
		ID: "connection-1", Issuer: "https://idp.example", ClientID: "client", ClientSecret: seal.Sealed("sealed\x00bytes"),
		ConnectionSettings: directory.ConnectionSettings{
			AuthMethod: directory.AuthPost, Scopes: []string{"groups", "offline_access"},
		},
		Enabled: true,
	},
	&command.CreateUser{ID: "user-1", Source: directory.SourceSCIM, UserFields: command.UserFields{
		Active: true, UserName: "Ann@acme.example", UserNameKey: "ann@acme.example", ExternalID: "ext-1", DisplayName: "Ann",
		Emails: []string{"ann@acme.example", "a@acme.test"}, Attributes: `{"userName":"Ann@acme.example"}`,
	}},
	&command.ReplaceUser{ID: "user-1", ExpectVersion: 7, UserFields: command.UserFields{
		Active: true, UserName: "Ann.B@acme.example", UserNameKey: "ann.b@acme.example", ExternalID: "ext-2",
		DisplayName: "Ann B",
		Emails:      []string{"ann.b@acme.example"}, Attributes: `{"userName":"Ann.B@acme.example"}`,
	}},
	&command.CreateGroup{ID: "group-1", Source: directory.SourceSCIM, GroupFields: command.GroupFields{
		DisplayName: "Staff", DisplayNameKey: "staff", ExternalID: "ext-3", Attributes: `{"displayName":"Staff"}`,
	}, Members: []directory.ResourceID{"user-1"}},
	&command.UpdateGroup{
		ID: "group-1", ExpectVersion: 9, Mode: command.MembersDelta,
		Fields: &command.GroupFields{
			DisplayName: "All staff", DisplayNameKey: "all staff", ExternalID: "ext-4",
			Attributes: `{"displayName":"All staff"}`,
		},
		Add: []directory.ResourceID{"user-1"}, Remove: []directory.ResourceID{"user-2", "user-3"},
	},
	&command.OpenSession{
		ID: "session-1", Hash: sampleHash(2), User: "user-1", Connection: "connection-1", ConnectionVersion: 6,
		Transaction: sampleHash(3), TransactionExpiry: start + 600_000_000, Lifetime: 43_200_000_000,
		Issuer: "https://idp.example", Subject: "subject-1",
	},
	&command.CloseSession{Hash: sampleHash(2)},
	&command.DeleteGroup{ID: "group-1", ExpectVersion: 10},
	&command.DeleteUser{ID: "user-1", ExpectVersion: 8},
	&command.RestoreUser{ID: "user-1"},
	&command.StageMembers{
		Change: directory.ChangeID{1, 15: 2}, Add: []directory.ResourceID{"user-1"}, Remove: []directory.ResourceID{"user-2"},
	},
	&command.CreateGroup{ID: "group-2", Source: directory.SourceInvited, GroupFields: command.GroupFields{
		DisplayName: "Large", DisplayNameKey: "large", Attributes: `{"displayName":"Large"}`,
	}, Staged: directory.ChangeID{1, 15: 2}},
	&command.StageMembers{Change: directory.ChangeID{3}, Remove: []directory.ResourceID{"user-1"}},
	&command.UpdateGroup{ID: "group-2", Mode: command.MembersDelta, Staged: directory.ChangeID{3}},
	&command.AppendSyncLog{Rows: []directory.SyncRow{{
		At: start, Actor: "token:token-1", Resource: "User", ID: "user-9", Name: "ann@acme.example", Status: 409, Changed: true,
		Detail: "userName is already taken", ScimType: "uniqueness", SyncNote: *sampleNote(),
		Document: `{"userName":"ann@acme.example"}`,
	}, {}}},
	&command.MarkNotified{Failures: 1},
	&command.ConvertUsers{IDs: []directory.ResourceID{"user-1"}, To: directory.SourceInvited},
	&command.RenameUsers{},
	&command.DeleteUser{ID: "user-1"},
	&command.EraseUser{ID: "user-1"},
	&command.CreateUser{ID: "user-2", Source: directory.SourceInvited},
	&command.DeleteUser{ID: "user-2", Erase: true},
	&command.DeleteConnection{ID: "connection-1"},
	&command.PutSettings{SettingsFields: command.SettingsFields{
		Plans:       []directory.Plan{{Name: "basic", SignIn: true}, {Name: "enterprise", SignIn: true, SCIM: true}},
		DefaultPlan: "basic",
		NewSCIM:     directory.SCIMApproved, SCIMWithoutSignIn: true, RequestRate: -1,
	}},
	&command.TouchTokens{Uses: []command.TokenUse{
		{Organization: "organization-1", ID: "token-1", At: start, IP: "192.0.2.7"},
		{Organization: "organization-2", ID: "token-9", At: start + 1, IP: "2001:db8::7"},
	}},
	&command.PutSchema{
		URN: "urn:acme:scim:Employee", Resource: "User", Document: `{"id":"urn:acme:scim:Employee","name":"Employee"}`,
	},
	&command.DeleteSchema{URN: "urn:acme:scim:Employee"},
	&command.RevokeToken{ID: "token-1"},
	&command.DeleteSCIMClient{ID: "client-1"},
	&command.DeleteOrganization{},
}

// start is the leader's timestamp at the beginning of each scenario.
const start = directory.Time(1_700_000_000_000_000)

func sampleHash(seed byte) directory.Hash { return directory.Hash(bytes.Repeat([]byte{seed}, 32)) }

func sampleNote() *directory.SyncNote {
	return &directory.SyncNote{
		Method: directory.SyncPatch, Request: "request-1", Client: "Okta SCIM Client 1.0",
		Operations: `replace displayName "Ann B"`,
		Changes:    []string{"displayName", "emails"}, Quirks: []string{"path-case"},
	}
}

// level14Samples has no new kinds, because level 14 changes only how existing ones are applied.
var level14Samples = []command.Payload{
	&command.CreateUser{
		ID: "user-invited", Source: directory.SourceInvited,
		UserFields: command.UserFields{Active: true, UserName: "ann@acme.example", UserNameKey: "ann@acme.example"},
		Invitation: command.Invitation{Expires: start + 1_000_000},
	},
}

// level16Samples contains a command whose effect changed in v0.41.
var level16Samples = []command.Payload{
	&command.Arrive{Reason: directory.ArrivalCopied, From: otherCluster, Parts: []directory.PartID{{1, 2}}},
}

var level17Samples = []command.Payload{
	&command.PutSettings{SettingsFields: command.SettingsFields{AuditDays: 30, SignInDays: -1}},
	&command.TouchProviders{Documents: []command.UnchangedDocument{
		{Issuer: "https://idp.example", Document: directory.ProviderMetadata, Seen: start - 1, Fetched: start, TTL: 300_000_000},
		{Issuer: "https://unknown.example", Document: directory.ProviderKeys, Seen: start - 1, Fetched: start},
	}},
	&command.DropProviders{Issuers: []string{"https://idp.example", "https://unknown.example"}},
}

// switchBackSample needs no new field, but from v0.41 on it deletes the records of the teams that were kept.
var switchBackSample command.Payload = &command.PutAccess{ExpectVersion: 6}

var level18Samples = []command.Payload{
	&command.RecordRejections{Rejections: []command.Rejection{
		{Organization: "organization-1", Credential: sampleHash(7), At: start + 1, Count: 3}, {Organization: "organization-1", At: start, Count: 2},
	}},
	&command.PutAccess{Settings: directory.AccessSettings{Mode: directory.AccessManual}, KeepTeams: true},
}

var level19Samples = []command.Payload{
	&command.CreateSCIMClient{ID: "client-1", Name: "Entra ID", SecretHash: sampleHash(8), SecretExpires: start + 86_400_000_000},
	&command.RemindSCIMSecret{ID: "client-1"},
	&command.RotateSCIMSecret{ID: "client-1", Secret: directory.SCIMSecret{Hash: sampleHash(9), Expires: start + 400*86_400_000_000}},
	&command.FinishSCIMRotation{ID: "client-1"},
	&command.PutLegacy{Connection: "connection-1", Legacy: directory.Legacy{RedirectURI: "https://app.example/callback"}},
	&command.PutLegacy{Connection: "connection-1", ExpectVersion: 7, Legacy: directory.Legacy{
		EntityID: "urn:app", ACSURL: "https://app.example/acs", NameIDFormat: "urn:format", Key: []byte("sealed key"),
	}},
}

var level20Samples = []command.Payload{
	&command.ConnectGoogle{GoogleConsent: directory.GoogleConsent{
		Connection: "connection-1", ClientID: "client", Customer: "C01", Token: []byte("sealed token"),
	}},
	&command.SelectGoogle{GoogleSelection: directory.GoogleSelection{Groups: []string{"g1", "g2"}}},
	&command.ReportGoogleRun{GoogleReport: directory.GoogleReport{
		Requests: 2, Failure: directory.GooglePartial, Plan: "plan", Rejected: []string{"fingerprint"},
		Applied: directory.GoogleChanges{directory.GoogleSuspendUser: 1}, Waiting: directory.GoogleChanges{directory.GoogleRemoveMember: 30},
		Findings: [directory.NumGoogleFindings]directory.GoogleFindings{directory.FoundDeletedGroup: {Count: 1, IDs: []string{"g2"}}},
	}},
	&command.RequestGoogleRun{Approve: "plan"},
	&command.RequestGoogleRun{Readmit: []directory.Hash{sampleHash(1)}},
	&command.BeginGoogleRun{Run: "run", Marks: []command.GoogleMark{{Key: sampleHash(2), Selected: true}, {Key: sampleHash(3), Absent: true}}},
	&command.DisconnectGoogle{},
}

var level21Samples = []command.Payload{
	&command.CreateUser{ID: "leaver", Source: directory.SourceSCIM, UserFields: command.UserFields{
		UserName: "dlee", UserNameKey: "dlee", Emails: []string{"dan@acme.example"}, Attributes: "{}",
	}},
	reinvitationSample,
	&command.ConnectGoogle{GoogleConsent: directory.GoogleConsent{Customer: "C01", Token: []byte("sealed token")}},
	googleExclusionSample,
}

var googleExclusionSample command.Payload = &command.BeginGoogleRun{
	Run: "run", Marks: []command.GoogleMark{{Key: sampleHash(4), Excluded: true}},
}

var reinvitationSample command.Payload = &command.CreateUser{
	ID: "invited", Source: directory.SourceInvited, Invitation: command.Invitation{Confirmed: true}, UserFields: command.UserFields{
		Active: true, UserName: "dan@acme.example", UserNameKey: "dan@acme.example", Emails: []string{"dan@acme.example"}, Attributes: "{}",
	},
}

// level22Samples link the leaver of level 21 to a Google account, and erase the user.
var level22Samples = []command.Payload{
	&command.PutConnection{
		ID: "google", Issuer: directory.GoogleIssuer, ClientID: "client", ClientSecret: []byte("sealed"), Enabled: true,
		ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthBasic},
	},
	&command.PutLink{Connection: "google", Subject: "1001", User: "leaver"},
	&command.DeleteUser{ID: "leaver", Erase: true},
}

// raiseSamples have the level as their number.
var raiseSamples = []command.Payload{
	&command.RaiseLevel{Level: levels.V0_2}, &command.RaiseLevel{Level: levels.V0_5}, &command.RaiseLevel{Level: levels.V0_11},
	&command.RaiseLevel{Level: levels.V0_19}, &command.RaiseLevel{Level: levels.V0_41}, &command.RaiseLevel{Level: levels.V0_42},
	&command.RaiseLevel{Level: levels.V0_43}, &command.RaiseLevel{Level: levels.V0_44},
}

// level24Samples create a user with a managed ID, whom the samples of level 22 link to another account.
var level24Samples = []command.Payload{
	&command.CreateUser{ID: "leaver", Source: directory.SourceSCIM, UserFields: command.UserFields{
		Active: true, UserName: "dlee", UserNameKey: "dlee", ExternalID: "1002", Attributes: "{}",
	}},
	&command.BeginGoogleRun{Run: "run", Marks: []command.GoogleMark{{Key: directory.GoogleKey("organization-1", "1002")}}},
}

// allSamples returns the samples of all levels.
func allSamples() []command.Payload {
	return slices.Concat(level1Samples, sessionSamples, connectionSamples, level3Samples, level4Samples,
		level5Samples, level6Samples, level7Samples, level8Samples, level9Samples, level10Samples, level11Samples,
		level12Samples, []command.Payload{autoActivatedRequest}, level13Samples, level14Samples, level15Samples, level16Samples,
		level17Samples, level18Samples, []command.Payload{switchBackSample}, level19Samples, level20Samples, level21Samples,
		level22Samples, raiseSamples, level24Samples, reusedRecordSamples, level25Samples, certificateSamples,
		signInDetailsSamples, streamSamples, replacementSamples, assertionSamples, holderSamples, googleLeavingSamples,
		deletionSamples, []command.Payload{subdomainSample, domainChangeSample},
		restoredSamples, settledSamples, []command.Payload{oauthStreamSample, skipSample},
		scimCreateSamples, breakGlassSamples, decisionSamples, []command.Payload{namesakeSample},
		movedTeamSamples, scimUserGroupSamples, profileSamples, profileUserSamples, []command.Payload{invitedNamesSample},
		vouchingSamples, agentSettingsSamples, []command.Payload{clientAssertionSample, secretDaysSample, linkBatchSample},
		authorSamples, []command.Payload{paddedUserSample, aliasSample})
}

// sampleNumber returns the 1-based position of p among the samples of its kind.
func sampleNumber(p command.Payload) int {
	if raise, ok := p.(*command.RaiseLevel); ok {
		return int(raise.Level)
	}
	n := 1
	for _, other := range allSamples() {
		if other == p {
			break
		}
		if other.Kind() == p.Kind() {
			n++
		}
	}
	return n
}

// sampleName returns the name of p's kind. If p is not the first sample of its kind, its number is appended.
func sampleName(p command.Payload) string {
	if n := sampleNumber(p); n > 1 {
		return fmt.Sprintf("%s_%d", p.Kind(), n)
	}
	return p.Kind().String()
}

func sampleCommand(p command.Payload) command.Command {
	kind := p.Kind()
	c := command.Command{
		RequestID:    command.RequestID{0: byte(kind >> 8), 1: byte(kind), 14: byte(sampleNumber(p) - 1), 15: 0xff},
		Deadline:     start + 30_000_000,
		Organization: "organization-1", Actor: "token:token-1", Payload: p,
	}
	switch kind {
	case command.KindRaiseLevel, command.KindPutSettings, command.KindTouchTokens, command.KindTouchSessions,
		command.KindCountAttempt, command.KindAckMessages, command.KindPutProvider, command.KindPutSigningKey,
		command.KindPutApplication, command.KindDeleteApplication, command.KindPutRole, command.KindDeleteRole,
		command.KindNoteBackup, command.KindPutAPI, command.KindDeleteAPI, command.KindTouchProviders, command.KindDropProviders,
		command.KindRecordRejections, command.KindRepairTime, command.KindNoteTimeJump, command.KindUseClientAssertion:
		c.Organization, c.Actor = "", "operator"
	case command.KindAdoptKey:
		c.Actor = "operator"
	case command.KindReplaceUser, command.KindUpdateGroup:
		c.Note = sampleNote()
	case command.KindDeleteGroup:
		c.Note = new(directory.SyncNote)
	}
	return c
}

func sampleEntry() command.Entry {
	entry := command.Entry{Region: "eu", Cluster: "cluster-1", At: start}
	for _, p := range level1Samples[:3] {
		c := sampleCommand(p)
		entry.Commands = append(entry.Commands, c.Encode())
	}
	return entry
}
