package admin

import (
	"context"
	"fmt"
	"io"
	"time"

	"domicile/admin/access"
	"domicile/admin/accessreport"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

// accessReport is the access report of one view of an organization.
type accessReport struct {
	csvTable
	name    string // file name without an extension
	created time.Time
}

func (s *Service) newAccessReport(ctx context.Context, call api.Call) (accessReport, error) {
	view, o, err := s.ReadOrganization(ctx, call)
	if err != nil {
		return accessReport{}, err
	}
	now := s.deps.Now().UTC()
	return accessReport{
		csvTable: newCSVTable(access.ReportRows(view, o, directory.Time(now.UnixMicro()))),
		name:     fmt.Sprintf("access-report-%s-%s", o.Record().Slug, now.Format(time.DateOnly)),
		created:  now,
	}, nil
}

// downloadAccessReport returns the access report as a CSV file.
func (s *Service) downloadAccessReport(ctx context.Context, call api.Call, _ api.None) (api.Download, error) {
	report, err := s.newAccessReport(ctx, call)
	return api.Download{Name: report.name + ".csv", Write: func(ctx context.Context, w io.WriteCloser) error {
		return report.writeCSV(ctx, w)
	}}, err
}

// downloadSignedAccessReport returns the access report and its signature in one ZIP file. With two requests, the data could change
// in between.
func (s *Service) downloadSignedAccessReport(ctx context.Context, call api.Call, _ api.None) (api.Download, error) {
	report, err := s.newAccessReport(ctx, call)
	return api.Download{Name: report.name + ".zip", Write: func(ctx context.Context, w io.WriteCloser) error {
		writeReport := func(file io.Writer) error { return report.writeCSV(ctx, file) }
		return accessreport.WriteSigned(w, report.name+".csv", report.created, writeReport, s.deps.Operator.WriteSigned)
	}}, err
}
