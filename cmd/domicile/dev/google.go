package dev

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"domicile/internal/api"
	"domicile/internal/google/googletest"
	"domicile/internal/seal"
	"domicile/test/region"
	"domicile/test/sample"
)

// These are the customers of the fake Google server. No organization uses the domain of spareWorkspace.
var (
	spareWorkspace  = sample.NewWorkspace(1, "greenwich.example", 8)
	sampleWorkspace = sample.NewWorkspace(2, "palomar.example", 36)
)

const (
	spareGoogleClient  = "spare.apps.googleusercontent.com"
	sampleGoogleClient = "palomar.apps.googleusercontent.com"
)

func (o *Options) googleAddr() string { return region.LoopbackAddress(o.BasePort + 202) }

// googleConsentsPath returns the path of the file that keeps consents between runs. A line has a refresh token, a client and a user.
func (o *Options) googleConsentsPath() string { return filepath.Join(o.Dir, "google-consents") }

// startGoogle starts the stand-in for Google. Its clients have the same secret as those of the demo identity provider.
func (in *installation) startGoogle(secret seal.Secret) error {
	consents, err := os.ReadFile(in.googleConsentsPath())
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	in.google, err = googletest.New(googletest.Config{Addr: in.googleAddr(), OnConsent: func(token, client, subject string) {
		in.reportFatalError(in.saveGoogleConsent(token, client, subject))
	}})
	if err != nil {
		return fmt.Errorf("cannot start the stand-in for Google: %w", err)
	}
	in.stopFuncs = append(in.stopFuncs, in.google.Close)
	for line := range strings.Lines(string(consents)) {
		if fields := strings.Fields(line); len(fields) == 3 {
			in.google.Grant(fields[0], fields[1], fields[2])
		}
	}
	in.google.SetClient(spareGoogleClient, secret.Reveal())
	in.google.SetClient(sampleGoogleClient, secret.Reveal())
	for _, w := range []*sample.Workspace{spareWorkspace, sampleWorkspace} {
		customer := in.google.AddCustomer(w.Customer)
		for _, g := range w.Groups {
			customer.PutGroup(g)
		}
		for _, user := range w.Users[:googleLogins] {
			customer.PutUser(user)
		}
		customer.PutUsers(w.Users[googleLogins:]...)
	}
	in.manifest.Google = GoogleManifest{URL: in.google.URL(), Spare: SpareCustomerManifest{
		SpareClientManifest: SpareClientManifest{
			ClientID: spareGoogleClient, ClientSecret: secret.Reveal(), SecretFile: in.clientSecretPath(), Domain: spareWorkspace.Domain,
		},
		GoogleCustomerManifest: newGoogleCustomerManifest(spareWorkspace),
	}}
	return nil
}

func (o *Options) saveGoogleConsent(token, client, subject string) error {
	file, err := os.OpenFile(o.googleConsentsPath(), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(file, token, client, subject)
	return errors.Join(err, file.Close())
}

// googleLogins is the number of a customer's users who can sign in. More would crowd the stand-in's page.
const googleLogins = 3

func newGoogleCustomerManifest(w *sample.Workspace) GoogleCustomerManifest {
	m := GoogleCustomerManifest{Customer: w.Customer, Administrator: LoginManifest{Email: w.Users[0].Email, Password: googletest.Password}}
	for _, user := range w.Users[1:googleLogins] {
		m.Users = append(m.Users, LoginManifest{Email: user.Email, Password: googletest.Password})
	}
	for _, g := range w.Groups {
		m.Groups = append(m.Groups, GoogleGroupManifest{ID: g.ID, Name: g.Name})
	}
	return m
}

// sampleNextClient is the client at the demo identity provider to which the sample organization is moving.
const sampleNextClient = "palomar-next"

// newGoogleSample returns the options of the sample organization, and lets its administrator consent.
func (in *installation) newGoogleSample() (*sample.GoogleOptions, error) {
	token, administrator := "1//"+seal.RandomText(32), sampleWorkspace.Users[0].ID
	in.google.Grant(token, sampleGoogleClient, administrator)
	return &sample.GoogleOptions{
		Workspace: sampleWorkspace, Slug: "palomar", Name: "Palomar", ClientID: sampleGoogleClient, NextClientID: sampleNextClient,
		ClientSecret: seal.NewSecret(in.manifest.Google.Spare.ClientSecret), RefreshToken: seal.NewSecret(token),
	}, in.saveGoogleConsent(token, sampleGoogleClient, administrator)
}

// finishGoogleSample waits for the first run of a new sample organization. Otherwise, it keeps the organization of an earlier run in
// the manifest, unless it was deleted.
func (in *installation) finishGoogleSample(ctx context.Context, old *GoogleOrganizationManifest) error {
	admin := client{in.adminClient(0)}
	if !in.addsSample {
		if old == nil {
			return nil
		}
		exists, err := admin.exists(ctx, "/organizations/"+old.ID)
		if exists {
			in.manifest.Google.Organization = old
		}
		return err
	}
	path := "/organizations/" + in.manifest.Google.Organization.ID + "/google-sync"
	return admin.await(ctx, path, func(sync api.GoogleSync) bool { return !sync.Running })
}
