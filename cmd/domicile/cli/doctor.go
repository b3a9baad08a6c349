package cli

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"domicile/cmd/domicile/bundle"
	"domicile/cmd/domicile/doctor"
)

// doctorResult is the JSON output of "domicile doctor".
type doctorResult struct {
	URL      string           `json:"url"`
	Region   string           `json:"region,omitempty"`
	Cluster  string           `json:"cluster,omitempty"`
	Status   doctor.Status    `json:"status"`
	Findings []doctor.Finding `json:"findings"`
}

func newDoctorCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "doctor",
		Short: "Check a running region, and say how to fix each problem",
		Long: "Checks a region's voters, disks, memory, seeds, versions, clocks, certificates, public URL, mail server, backups and\n" +
			"configuration. With --recovery, it also checks that the file has every key in use. It changes nothing, and\n" +
			"sends no email.\n\n" +
			"The exit status is 1 if a check failed or could not be made, and with --strict also after a warning.",
		Example: "domicile doctor --recovery us.recovery",
		Args:    ValidateArgs(cobra.NoArgs),
	}
	t := new(target)
	t.addFlags(cmd)
	file := cmd.Flags().String("recovery", "", "recovery `file` to check; supplies the URL, and the token for that URL")
	strict := cmd.Flags().Bool("strict", false, "exit with status 1 after a warning too")
	cmd.RunE = func(cmd *cobra.Command, _ []string) (err error) {
		var recovery *bundle.Recovery
		if cmd.Flags().Changed("recovery") {
			if *file == "" {
				return UsageErrorf("--recovery must not be empty")
			}
			if recovery, err = bundle.ReadRecovery(*file); err != nil {
				return err
			}
		}
		c, err := t.doctorClient(recovery)
		if err != nil {
			return err
		}
		stop := showWaitingMessage(cmd.ErrOrStderr(), "the region's reports")
		report := fetchDoctorReport(cmd.Context(), c, recovery)
		stop()
		if err := cmd.Context().Err(); err != nil {
			return err
		}
		return t.reportFindings(cmd.OutOrStdout(), report, *strict)
	}
	return cmd
}

// doctorClient connects like any command if the URL and the token are both given. Otherwise the recovery file supplies
// what the flags lack. A single environment variable or a selected context is ignored then, because it may be meant for another region.
// The file's token is not used with another URL, because nothing shows yet that this URL leads to the file's region.
func (t *target) doctorClient(recovery *bundle.Recovery) (*client, error) {
	hasURL := cmp.Or(t.url, os.Getenv(urlVariable)) != ""
	hasToken := cmp.Or(t.tokenFile, os.Getenv(tokenFileVariable)) != ""
	if recovery == nil || cmp.Or(t.dev, t.region, t.context) != "" || hasURL && hasToken {
		return t.client()
	}
	t.url = cmp.Or(t.url, recovery.URL)
	if t.tokenFile != "" {
		return t.client()
	}
	address, err := parseRegionURL(t.url)
	if err != nil {
		return nil, err
	}
	if own, _ := parseRegionURL(recovery.URL); !strings.EqualFold(address, own) {
		return nil, UsageErrorf("the recovery file's operator token is sent only to %s; to use another --url, pass --token-file too", own)
	}
	return newClient(address, recovery.OperatorToken), nil
}

// reportFindings prints the findings, and returns an error if they call for exit status 1.
func (o *Output) reportFindings(w io.Writer, report *doctor.Report, strict bool) error {
	findings, d := doctor.Examine(report), report.Diagnostics.Value
	result := doctorResult{report.Address, d.Region, d.Cluster, doctor.Worst(findings), findings}
	isUnhealthy := result.Status.AtLeast(doctor.Unknown) || strict && result.Status.AtLeast(doctor.Warning)
	var err error
	switch {
	case o.IsJSON():
		err = printJSON(w, result)
	case isUnhealthy:
		_, err = fmt.Fprintln(w, formatFindings(result))
	default:
		_, err = fmt.Fprintf(w, "%s\nNo check failed (%s).\n", formatFindings(result), countFindings(findings))
	}
	if err == nil && isUnhealthy {
		err = fmt.Errorf("the region needs attention (%s)", countFindings(findings))
	}
	return err
}

func countFindings(findings []doctor.Finding) string {
	counts := make(map[doctor.Status]int)
	for _, f := range findings {
		counts[f.Status]++
	}
	var parts []string
	for _, status := range doctor.Statuses {
		if counts[status] > 0 {
			parts = append(parts, fmt.Sprintf("%s: %d", status, counts[status]))
		}
	}
	return strings.Join(parts, ", ")
}

const findingsWidth = 100

func formatFindings(result doctorResult) string {
	var b strings.Builder
	if result.Region != "" {
		b.WriteString(sanitize(fmt.Sprintf("Region %s, cluster %s, at %s", result.Region, result.Cluster, result.URL)) + "\n\n")
	}
	// One cause, such as a node that is down, keeps many checks from being made. It is printed once, at the end.
	var causes []doctor.Finding
	for _, f := range result.Findings {
		i := slices.IndexFunc(causes, func(c doctor.Finding) bool { return c.Message == f.Message && slices.Equal(c.Nodes, f.Nodes) })
		switch {
		case f.Status != doctor.Unknown:
			writeFinding(&b, f)
		case i < 0:
			causes = append(causes, f)
		default:
			causes[i].Check += ", " + f.Check
		}
	}
	for _, f := range causes {
		writeFinding(&b, f)
	}
	return b.String()
}

func writeFinding(b *strings.Builder, f doctor.Finding) {
	const columns = "%-9s%-14s"
	indent := fmt.Sprintf(columns, "", "")
	status, message := string(f.Status), f.Message
	if f.Status.AtLeast(doctor.Warning) {
		status = strings.ToUpper(status)
	}
	if len(f.Nodes) > 0 {
		message = strings.Join(f.Nodes, ", ") + ": " + message
	}
	prefix := fmt.Sprintf(columns, status, f.Check)
	if strings.Contains(f.Check, ",") {
		writeWrapped(b, fmt.Sprintf("%-9s", status), f.Check)
		prefix = indent
	}
	writeWrapped(b, prefix, message)
	if f.Fix != "" {
		writeWrapped(b, indent+"fix: ", f.Fix)
	}
}

// unbreakable matches a word, or a quoted command, which must stay on one line so that it can be copied.
var unbreakable = regexp.MustCompile(`'(domicile|systemctl) [^']*'\S*|\S+`)

// writeWrapped writes text after the prefix, and aligns further lines with the first.
func writeWrapped(b *strings.Builder, prefix, text string) {
	line := prefix
	for i, word := range unbreakable.FindAllString(sanitize(text), -1) {
		switch {
		case i == 0:
		case utf8.RuneCountInString(line+word) >= findingsWidth:
			b.WriteString(line + "\n")
			line = strings.Repeat(" ", len(prefix))
		default:
			line += " "
		}
		line += word
	}
	b.WriteString(line + "\n")
}
