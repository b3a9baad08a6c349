package console

import (
	"net/url"
	"slices"
	"time"

	"domicile/admin/connection"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/saml"
)

// This file follows the renewal of a SAML identity provider's certificate: an upload keeps the old certificate, the identity
// provider switches, and an owner removes the old one.

func isKeptCertificate(c api.SAMLCertificate) bool { return c.Kept }

// AwaitsSwitch reports whether the connection has kept certificates that the identity provider may still use.
func (c connectionDetails) AwaitsSwitch() bool {
	return !c.HasSwitched && slices.ContainsFunc(c.SAMLCertificates, isKeptCertificate)
}

// CurrentCertificates returns the certificates that the connection's form starts with.
func (c connectionDetails) CurrentCertificates() string {
	return withoutKeptCertificates(c.SAML, c.SAMLCertificates)
}

// withoutKeptCertificates returns the certificates in PEM format, apart from the kept ones. If a form listed those, the choice to
// remove them would have no effect.
func withoutKeptCertificates(settings *api.SAMLRegistration, signers []api.SAMLCertificate) (text string) {
	all, _ := saml.ParseCertificates([]string{string(settings.Certificates)}) // They were valid when they were stored.
	for _, der := range all {
		fingerprint := directory.CertificateFingerprint(der)
		if !slices.ContainsFunc(signers, func(c api.SAMLCertificate) bool { return c.Kept && c.Fingerprint == fingerprint }) {
			text += saml.EncodeCertificate(der)
		}
	}
	return text
}

// offerToKeepCertificates adds the choice about the current certificates to the form of a connection or request.
func offerToKeepCertificates(values url.Values, settings *api.SAMLRegistration, signers []api.SAMLCertificate) {
	if settings != nil {
		values.Set("saml.certificates", withoutKeptCertificates(settings, signers))
		values.Set("saml.keep_certificates", "true")
	}
}

// describeCertificateUpdate says what an upload has done with the connection's earlier certificates.
func describeCertificateUpdate(update api.SAMLMetadataUpdate, updated api.Connection) string {
	isRemoval := func(w api.Warning) bool { return w.Code == connection.WarningCertificateRemoved }
	switch {
	case connectionDetails{Connection: updated}.AwaitsSwitch():
		return "The certificates were updated, and the old one is kept. You can now activate the new one at your identity provider."
	case !update.KeepCertificates && !slices.ContainsFunc(updated.Discovery.Warnings, isRemoval):
		return "No certificate was removed, because your input still has all of them. To remove one, delete it under “Update the certificates”."
	}
	return "The certificates were updated. Run a test sign-in to check them."
}

// checkKeptCertificates asks to remove the kept certificates once the identity provider has switched. Before that, their expiry
// matters only to a connection that refuses expired certificates.
func (l *attentionList) checkKeptCertificates(c *connectionDetails) {
	if !c.Enabled {
		return
	}
	if c.HasSwitched {
		item := l.add(reminder, "docs/customers/renew-credentials.md#renew-the-identity-providers-certificate",
			"%s now signs with its new certificate. Remove the old one.", c.Name)
		if item.link("Review the connection", l.req.URL("/sign-in")); api.Do.UpdateSAMLMetadata.Allows(l.req.Caller) {
			item.Button = &attentionButton{"Remove old certificate", actionRemoveKept, Value{"connection", c.ID}}
		}
		return
	}
	last := lastExpiry(slices.DeleteFunc(slices.Clone(c.SAMLCertificates), func(c api.SAMLCertificate) bool { return !c.Kept }))
	if expiresSoon(last) && c.SAML.RefuseExpired {
		l.add(warning, "docs/customers/renew-credentials.md#renew-the-identity-providers-certificate",
			"%s has not signed with its new certificate yet, and the old one is accepted only until %s.", c.Name,
			l.formatDate(*last)).link("Review the connection", l.req.URL("/sign-in")).
			Detail = l.req.Language.Text("Activate the new certificate at your identity provider.")
	}
}

// lastExpiry returns when the last of the certificates expires, or nil if there are none.
func lastExpiry(certificates []api.SAMLCertificate) (last *time.Time) {
	for _, certificate := range certificates {
		if last == nil || certificate.Expires.After(*last) {
			last = &certificate.Expires
		}
	}
	return last
}

const actionRemoveKept = "remove-kept-certificates"

var removeKeptCertificates = withConfirmation(confirmPrompt{
	Title:  "Remove the old certificate?",
	Text:   "The last sign-in was signed with the new certificate. If your identity provider goes back to the old one, no one can sign in.",
	Button: "Remove old certificate",
}, func(req *Request) (Result, error) {
	_, err := runOp(req, api.Do.UpdateSAMLMetadata, api.SAMLMetadataUpdate{RemoveKept: true}, req.Form.Get("connection"))
	return Result{Text: "The old certificate was removed."}, err
})

// RemovesCertificate reports whether the request removes a certificate of an identity provider that the connection goes on using.
func (r connectionRequestData) RemovesCertificate() bool {
	if r.SAML == nil || !r.changesAny("saml.certificates") || r.changesAny("saml.entity_id") {
		return false
	}
	return slices.ContainsFunc(r.activeCertificates, func(active api.SAMLCertificate) bool {
		return !slices.ContainsFunc(r.SAMLCertificates, func(c api.SAMLCertificate) bool { return c.Fingerprint == active.Fingerprint })
	})
}

// checkExpiringCertificates adds one item for all organizations, because a large region always has some that are due for a renewal.
func (l *attentionList) checkExpiringCertificates() error {
	if !api.Do.ListProviders.Allows(l.req.Caller) {
		return nil
	}
	count, err := l.req.Console.CountExpiringCertificates(l.req, l.req.NewCall())
	if count > 0 {
		l.addForOperator(warning, "%d organizations have a SAML certificate that expires within 30 days, or has expired.", count).
			link("View the organizations", l.req.URL("/organizations?connection=certificate_expiring"))
	}
	return err
}
