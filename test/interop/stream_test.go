package interop

import (
	"bufio"
	"context"
	"encoding/json"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"domicile/internal/api"
	"domicile/test/port"
)

// The OpenTelemetry Collector's receiver for Splunk accepts a log stream, and learns the name of a leaver whom SCIM deactivates.
func TestLogStream_reachesOpenTelemetryCollector(t *testing.T) {
	d := newDevInstance(t)
	address, records := startCollector(t)
	token := filepath.Join(t.TempDir(), "token.txt")
	requireNoError(t, os.WriteFile(token, []byte("Splunk of-this-run\n"), 0o600))
	d.runCLI(t, "webhook", "create", "--of", "acme", "--name", "SIEM", "--to", "http://"+address+"/services/collector/event",
		"--format", "splunk", "--header-name", "Authorization", "--header-value-file", token)

	var leaver struct{ ID string }
	requireNoError(t, d.scimClient().Do(t.Context(), http.MethodPost, "/Users", map[string]any{
		"schemas": []string{"urn:ietf:params:scim:schemas:core:2.0:User"}, "userName": "lea@acme.example", "displayName": "Lea Leaver",
	}, &leaver))
	requireNoError(t, d.scimClient().Do(t.Context(), http.MethodPatch, "/Users/"+leaver.ID, map[string]any{
		"schemas":    []string{"urn:ietf:params:scim:api:messages:2.0:PatchOp"},
		"Operations": []map[string]any{{"op": "replace", "path": "active", "value": false}},
	}, nil))

	for records.Scan() {
		var record struct {
			Time     time.Time
			Resource map[string]string
			Body     api.StreamEntry
		}
		requireNoError(t, json.Unmarshal(records.Bytes(), &record))
		entry := &record.Body
		if record.Resource["com.splunk.hec.access_token"] != "of-this-run" || record.Time.Sub(entry.Time).Abs() > time.Millisecond {
			t.Errorf("the record has the wrong token or time: %s", records.Text())
		}
		if entry.Type == "user.deactivated" {
			if entry.User.DisplayName != "Lea Leaver" || entry.Actor.Type != "directory_sync" || entry.Actor.Name == "" {
				t.Errorf("the record lacks a name: %s", records.Text())
			}
			return
		}
	}
	t.Fatal("the leaver did not arrive")
}

// startCollector runs the program in the directory collector for at most two minutes, and returns its address and its output.
func startCollector(t *testing.T) (address string, records *bufio.Scanner) {
	t.Helper()
	addresses, err := port.FindFreeAddresses(1)
	requireNoError(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	t.Cleanup(cancel)
	collector := exec.CommandContext(ctx, "collector", addresses[0])
	collector.Stderr = os.Stderr
	_, err = collector.StdinPipe() // The program ends if this process does.
	requireNoError(t, err)
	out, err := collector.StdoutPipe()
	requireNoError(t, err)
	requireNoError(t, collector.Start())
	t.Cleanup(func() { _ = collector.Wait() })
	if records = bufio.NewScanner(out); !records.Scan() {
		t.Fatal("the collector did not start")
	}
	return addresses[0], records
}
