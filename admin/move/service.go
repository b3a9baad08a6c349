package move

import (
	"context"
	"net/url"
	"time"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/seal"
	"domicile/service/ledger"
)

// Service implements moves into and out of one cluster. All fields are required. It is safe for concurrent use, and its
// errors have the type *directory.Error.
type Service struct {
	ledger.Ledger
	Keyring  *seal.Keyring
	Identity seal.Identity
	Region   directory.Region
	Now      func() time.Time
}

// Operations returns the API operations that the service implements.
func (s *Service) Operations() []api.Handler {
	do := api.Do
	return []api.Handler{
		api.Bind(do.GetMove, s.getStatus),
		api.Bind(do.RequestMove, s.requestMove),
		api.Bind(do.ConsentToMove, s.giveConsent),
		api.Bind(do.CancelMove, s.cancelMove),
		api.Bind(do.FreezeMove, s.freezeOrganization),
		api.Bind(do.UnfreezeMove, s.unfreezeOrganization),
		api.Bind(do.CreateArchive, s.createArchive),
		api.Bind(do.FinishMove, s.finishMove),
		api.Bind(do.GetDestination, s.getDestination),
		api.Bind(do.AddArchivePart, s.addArchivePart),
		api.Bind(do.ListArchiveParts, s.listArchiveParts),
		api.Bind(do.DeleteArchiveParts, s.deleteArchiveParts),
		api.Bind(do.ImportArchive, s.receiveArchive),
	}
}

func (s *Service) localCluster() directory.Cluster {
	return directory.Cluster{Region: s.Region, ID: s.Identity.Cluster, Key: s.Keyring.PublicKey(s.Identity)}
}

func (s *Service) getDestination(context.Context, api.Call, api.None) (api.Destination, error) {
	return toAPIDestination(s.localCluster()), nil
}

func toAPIDestination(c directory.Cluster) api.Destination {
	return api.Destination{
		Region: c.Region.ID, Name: c.Region.Name, Cluster: c.ID, URL: c.Region.URL, LoginURL: c.Region.LoginURL, Key: c.Key,
	}
}

// parseDestination validates the description of another cluster and converts it to a directory.Cluster.
func (s *Service) parseDestination(d api.Destination) (directory.Cluster, error) {
	c := directory.Cluster{
		Region: directory.Region{ID: d.Region, Name: d.Name, URL: d.URL, LoginURL: d.LoginURL}, ID: d.Cluster, Key: d.Key,
	}
	_, keyErr := s.Keyring.SharedBox(s.Identity, s.localCluster().Key, d.Key)
	switch {
	case keyErr != nil || d.Region == "" || d.Name == "" || d.Cluster == "" || hostOf(d.URL) == "" || hostOf(d.LoginURL) == "":
		return c, directory.Errorf(directory.KindInvalid, "",
			"invalid destination; run 'domicile move destination' on the destination cluster and use the output unmodified")
	case d.Cluster == s.Identity.Cluster:
		return c, conflictErrorf("the organization is already in the destination cluster")
	}
	return c, nil
}

// hostOf returns the host name of an HTTP or HTTPS URL, or "" for any other string.
func hostOf(address string) string {
	if u, err := url.Parse(address); err == nil && (u.Scheme == "https" || u.Scheme == "http") {
		return u.Hostname()
	}
	return ""
}

var errQuiet = conflictErrorf("cannot move organizations while the region is in quiet mode after a restore")

func conflictErrorf(format string, args ...any) error {
	return directory.Errorf(directory.KindConflict, "", format, args...)
}
