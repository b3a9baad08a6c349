package admin

import (
	"context"
	"time"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
)

// certificateWarningPeriod is how far in advance the operator sees that a SAML certificate expires. Owners get their first reminder
// at the same time.
const certificateWarningPeriod = directory.Time(30 * 24 * time.Hour / time.Microsecond)

// isCertificateExpiring reports whether a state.Organization.CertificateExpiry is near or past. This is not one of api.Failures,
// because sign-in still works, and programs may page somebody for those.
func isCertificateExpiring(expires, now directory.Time) bool {
	return expires != 0 && expires < now+certificateWarningPeriod
}

// findExpiringCertificate returns an organization's CertificateExpiry if it is near or past, and otherwise nil.
func findExpiringCertificate(o *state.Organization, now directory.Time) *time.Time {
	if expires := o.CertificateExpiry(); isCertificateExpiring(expires, now) {
		return expires.UTCOrNil()
	}
	return nil
}

// CountExpiringCertificates returns the number of organizations whose last SAML certificate expires soon, or has expired. The
// caller must be allowed to list the region's providers.
func (s *Service) CountExpiringCertificates(ctx context.Context, call api.Call) (int, error) {
	if _, err := s.Authorize(api.Do.ListProviders.Spec, call); err != nil {
		return 0, err
	}
	f, err := s.newFailureFinder(ctx)
	if err != nil {
		return 0, err
	}
	return collections.Count(collections.Filter(f.view.Summaries(), func(s state.Summary) bool {
		return isCertificateExpiring(s.CertificateExpires, f.now)
	})), nil
}
