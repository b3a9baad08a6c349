package dev

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"

	"domicile/internal/egress/dnstest"
	"domicile/test/region"
)

// The demo's DNS server is the only one that its nodes use to verify domains. `domicile dev dns` sets its records.
func (o *Options) dnsAddr() string { return region.Loopback(o.BasePort + 230) }

func (in *installation) startDNS() error {
	server, err := dnstest.Listen(in.dnsAddr())
	if err != nil {
		return fmt.Errorf("start the demo DNS: %w", err)
	}
	in.dns = server
	in.stopFuncs = append(in.stopFuncs, server.Close)
	in.manifest.DNS = server.Address
	return nil
}

// maxRecordSize is how much text a TXT record of the demo has.
const maxRecordSize = 1 << 10

// handlePutDNS handles PUT /dns/{name}: the body becomes the name's only TXT record; an empty body removes it.
func (in *installation) handlePutDNS(w http.ResponseWriter, r *http.Request) {
	text, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxRecordSize))
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	name := strings.ToLower(strings.TrimSuffix(r.PathValue("name"), "."))
	if len(text) == 0 {
		in.dns.SetTXT(name)
	} else {
		in.dns.SetTXT(name, string(text))
	}
	w.WriteHeader(http.StatusNoContent)
}

// Publish sets a name's only TXT record in the DNS of the dev command that runs on dir. An empty text removes it.
func Publish(ctx context.Context, dir, name, text string) error {
	return sendControlRequest(ctx, dir, http.MethodPut, "dns", name, text)
}
