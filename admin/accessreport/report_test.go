package accessreport

import (
	"archive/zip"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf16"
)

const (
	header = "kind,name,user_name,email,status,source,team,role,effective_role,permissions,reason,group,granted_by,since,until,last_sign_in,id,team_id,group_id\r\n"
	zoe    = "user,Zoë,zoe,,active,scim,,member,member,,default,,,2030-01-01T00:00:00Z,,never,u1,,\r\n"
	team   = "user,Zoë,zoe,,active,scim,'3-4,member,member,,grant,,operator,2030-01-02T00:00:00Z,2031-01-02T09:30:15Z,never,u1,t1,\r\n"
	key    = "api_key,CI,,,active,,,,,logs:read,,,operator,2030-01-01T00:00:00Z,2031-01-01T00:00:00Z,never,k1,,\r\n"
)

func newReportText(rows ...string) string {
	return "\ufeff" + header + strings.Join(rows, "") +
		fmt.Sprintf("report,Acme,,,,,,,,,complete with %d other rows,,,2030-03-31T00:00:00Z,,,acme,,\r\n", len(rows))
}

func mustParse(t *testing.T, text string) *Report {
	t.Helper()
	report, err := Parse([]byte(text), nil)
	if err != nil {
		t.Fatalf("%v\n%s", err, text)
	}
	return report
}

func TestParse_readsWhatSpreadsheetsSave(t *testing.T) {
	original := newReportText(zoe, team, key)
	plain := strings.TrimPrefix(original, "\ufeff")
	wide, _ := binary.Append(nil, binary.LittleEndian, utf16.Encode([]rune(strings.ReplaceAll(original, ",", "\t"))))
	want := mustParse(t, original)
	if row := want.Rows[1]; len(want.Rows) != 3 || row.Name != "Zoë" || row.Team != "3-4" || row.Until != "2031-01-02T09:30:15Z" {
		t.Fatalf("the report is %+v", want)
	}
	for name, text := range map[string]string{
		"semicolons":       strings.ReplaceAll(original, ",", ";"),
		"UTF-16 with tabs": string(wide),

		"carriage returns":      strings.ReplaceAll(original, "\n", ""),
		"title rows":            "sep=,\r\nReview of \"Q1\",,\r\n\r\n" + plain,
		"a reviewer's column":   strings.ReplaceAll(strings.Replace(plain, "kind", "Decision,kind", 1), "\r\n", "\r\nkeep,"),
		"empty rows and a note": strings.Replace(original, key, ",,,\r\nReviewed by Ann\r\n"+key, 1),
		"capitals in a header":  strings.Replace(original, "team_id", " Team ID", 1),
		"no apostrophes":        strings.ReplaceAll(original, "'", ""),
		"no empty last cells":   strings.ReplaceAll(original, ",,\r\n", "\r\n"),
		"another time format":   strings.Replace(original, "2031-01-02T09:30:15Z", "2031-01-02 09:30:15", 1),
	} {
		if got, err := Parse([]byte(text), nil); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %v\n%+v", name, err, got)
		}
	}
}

func TestParse_rejectsIncompleteAndAmbiguousFiles(t *testing.T) {
	original := newReportText(zoe, team, key)
	for want, text := range map[string]string{
		"is not an access report":            "",
		"save the file as UTF-8":             original + "\x00",
		"has 0 rows of the kind":             header + zoe + team,
		"has 2 rows of the kind":             original + original,
		"has 2 rows, but the report had 3":   strings.Replace(original, team, "", 1),
		"has 4 rows, but the report had 3":   original + team,
		"exactly one column named until":     strings.Replace(original, "until", "end", 1),
		"exactly one column named role":      strings.Replace(original, "group_id", "group_id,role", 1),
		`line 3: "01/02/2031" in the column`: strings.Replace(original, "2031-01-02T09:30:15Z", "01/02/2031", 1),
		"the time or the number of rows":     strings.Replace(original, "2030-03-31T00:00:00Z", "47573", 1),
		"in quoted-field":                    strings.Replace(original, "CI", `"CI`, 1),
	} {
		if _, err := Parse([]byte(text), nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestCompare_listsChangesOfAccessOnly(t *testing.T) {
	replace := func(row string, pairs ...string) string { return strings.NewReplacer(pairs...).Replace(row) }
	endless := replace(team, "2031-01-02T09:30:15Z", "")
	fromSignIn := replace(team, "grant,", "group,IT", ",t1,", ",t1,g1")
	for name, test := range map[string]struct{ earlier, later, want []string }{
		"sorted":    {[]string{zoe, team, endless, key}, []string{key, endless, team, zoe}, nil},
		"renamed":   {[]string{team}, []string{replace(team, "zoe", "zoey", "3-4", "Ops", "never", "2030-03-01T00:00:00Z")}, nil},
		"signed in": {[]string{fromSignIn}, []string{replace(fromSignIn, "2031-", "2032-")}, nil},
		"moved":     {[]string{zoe, team}, []string{zoe, replace(team, "t1", "t2")}, []string{"removed zoe t1 []", "added zoe t2 []"}},
		"successor": {[]string{zoe}, []string{replace(zoe, "u1", "u2")}, []string{"removed zoe  []", "added zoe  []"}},
		"revoked":   {[]string{zoe, key}, []string{zoe}, []string{"removed CI  []"}},
		"extended":  {[]string{team}, []string{endless}, []string{"changed zoe t1 [{until 2031-01-02T09:30:15Z }]"}},
		"promoted": {
			[]string{zoe}, []string{replace(zoe, "member,member", "member,owner")}, []string{"changed zoe  [{effective_role member owner}]"},
		},
	} {
		differences, err := Compare(mustParse(t, newReportText(test.earlier...)), mustParse(t, newReportText(test.later...)))
		var got []string
		for _, d := range differences {
			got = append(got, fmt.Sprintf("%s %s %s %v", d.Change, d.Row.Account(), d.Row.TeamID, d.Fields))
		}
		if err != nil || !slices.Equal(got, test.want) {
			t.Errorf("%s: got %q, want %q: %v", name, got, test.want, err)
		}
	}
	for want, later := range map[string]string{
		"different organizations": replace(newReportText(), "acme", "other"), "is newer": replace(newReportText(), "2030-03", "2030-01"),
	} {
		if _, err := Compare(mustParse(t, newReportText()), mustParse(t, later)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

// writeWithoutSignature packs a text, whose writer then returns the given error. The statement has no signature.
func writeWithoutSignature(text string, failure error) ([]byte, error) {
	var file bytes.Buffer
	err := WriteSigned(&file, "report.csv", time.Now(), func(w io.Writer) error {
		_, err := io.WriteString(w, text)
		return errors.Join(err, failure)
	}, func(w io.Writer, writeText func(io.Writer) error) error { return writeText(w) })
	return file.Bytes(), err
}

func TestWriteSigned_signsExactlyTheBytesOfTheReport(t *testing.T) {
	text := newReportText(zoe)
	packed, err := writeWithoutSignature(text, nil)
	file, readErr := ReadFile(bytes.NewReader(packed))
	if err = errors.Join(err, readErr, CheckStatement(string(file.Signature), file.CSV)); err != nil || string(file.CSV) != text {
		t.Fatalf("%v: %q", err, file.CSV)
	}
	if CheckStatement(string(file.Signature), bytes.ReplaceAll(file.CSV, []byte("\r"), nil)) == nil {
		t.Error("other line endings were accepted")
	}
	if CheckStatement("Data residency report\n"+string(file.Signature), file.CSV) == nil {
		t.Error("another kind of statement was accepted")
	}
	if _, err := ReadFile(bytes.NewReader(packed[:len(packed)-1])); err == nil {
		t.Error("a truncated ZIP file was read")
	}
}

func TestWriteSigned_leavesNoReadableFileAfterAFailure(t *testing.T) {
	var text strings.Builder
	for i := range 50_000 { // The text must not fit into the buffers.
		fmt.Fprintln(&text, i*i)
	}
	packed, err := writeWithoutSignature(text.String(), io.ErrClosedPipe)
	if _, readErr := ReadFile(bytes.NewReader(packed)); !errors.Is(err, io.ErrClosedPipe) || readErr == nil {
		t.Errorf("writing %d bytes returned %v, and reading them %v", len(packed), err, readErr)
	}
}

func TestReadFile_rejectsFilesThatTheSignatureDoesNotCover(t *testing.T) {
	for other, isAccepted := range map[string]bool{
		"q1/": true, "q1/.DS_Store": true, "__MACOSX/q1/._report.csv": true,
		"q1/report.csv": false, "q1/report.CSV": false, "q1/report.xlsx": false, "q1/report.csv.sig": false, "__MACOSX/report.csv": false,
	} {
		var packed bytes.Buffer
		archive := zip.NewWriter(&packed)
		for _, name := range []string{"q1/report.csv", "q1/report.csv.sig", other} {
			if _, err := archive.Create(name); err != nil {
				t.Fatal(err)
			}
		}
		if err := archive.Close(); err != nil {
			t.Fatal(err)
		}
		if _, err := ReadFile(&packed); (err == nil) != isAccepted {
			t.Errorf("with %s: %v", other, err)
		}
	}
}

func FuzzParse(f *testing.F) {
	text := newReportText(zoe, team, key)
	packed, _ := writeWithoutSignature(text, nil)
	f.Add([]byte(text))
	f.Add(packed)
	f.Fuzz(func(t *testing.T, content []byte) {
		file, err := ReadFile(bytes.NewReader(content))
		if err != nil {
			return
		}
		if report, err := Parse(file.CSV, nil); err == nil {
			if differences, err := Compare(report, report); err != nil || len(differences) > 0 {
				t.Errorf("the report differs from itself: %v %v", differences, err)
			}
		}
	})
}
