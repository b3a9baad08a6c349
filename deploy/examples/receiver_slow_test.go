//go:build slow

package examples_test

import (
	"bufio"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"
)

// The Python webhook receiver reaches the correct state even if a deactivation is delivered before older events. It
// deduplicates events by ID, and orders each user's events by time.
func TestWebhookReceiver_handlesDuplicateAndReorderedEvents(t *testing.T) {
	python, err := exec.LookPath("python3")
	if err != nil {
		t.Log("Python is not installed")
		return
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	address := listener.Addr().String()
	_ = listener.Close()
	key := []byte("01234567890123456789012345678901")
	process := exec.Command(python, "webhook.py", address[strings.LastIndex(address, ":")+1:])
	process.Env = append(os.Environ(), "WEBHOOK_SECRET=whsec_"+base64.StdEncoding.EncodeToString(key))
	process.Stderr = os.Stderr
	output, err := process.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := process.Start(); err != nil {
		t.Fatal(err)
	}
	for deadline := time.Now().Add(30 * time.Second); ; time.Sleep(50 * time.Millisecond) {
		conn, err := net.Dial("tcp", address)
		if err == nil {
			_ = conn.Close()
			break
		}
		if time.Now().After(deadline) {
			t.Fatal(err)
		}
	}
	for _, event := range []struct{ id, kind, active, second string }{
		{"1.0.0~9.0.0", "deactivated", "false", "09.5"},
		{"2.0.0", "updated", "true", "02.123456"},
		{"9.0.0", "deactivated", "false", "09.5"},
		{"9.0.0", "deactivated", "false", "09.5"},
		{"10.0.0", "activated", "true", "09.654321"},
	} {
		body := fmt.Sprintf(`{"id":%q,"type":"user.%s","time":"2026-12-22T17:01:%sZ","user":{"id":"ada","active":%s}}`,
			event.id, event.kind, event.second, event.active)
		timestamp := fmt.Sprint(time.Now().Unix())
		mac := hmac.New(sha256.New, key)
		fmt.Fprintf(mac, "%s.%s.%s", event.id, timestamp, body)
		request, err := http.NewRequest(http.MethodPost, "http://"+address, strings.NewReader(body))
		if err != nil {
			t.Fatal(err)
		}
		request.Header.Set("webhook-id", event.id)
		request.Header.Set("webhook-timestamp", timestamp)
		request.Header.Set("webhook-signature", "v1,"+base64.StdEncoding.EncodeToString(mac.Sum(nil)))
		resp, err := http.DefaultClient.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		if _ = resp.Body.Close(); resp.StatusCode != http.StatusNoContent {
			t.Errorf("event %s: status %d", event.id, resp.StatusCode)
		}
	}
	_ = process.Process.Kill()
	var printed []string
	for lines := bufio.NewScanner(output); lines.Scan(); {
		printed = append(printed, strings.Split(lines.Text(), `"`)[3])
	}
	_ = process.Wait()
	if got := strings.Join(printed, " "); got != "1.0.0~9.0.0 9.0.0 10.0.0" {
		t.Errorf("the receiver printed the events %s", got)
	}
}
