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

// dnsAddr returns the listen address of the demo DNS server. The nodes use only this server to verify domains. The
// "domicile dev dns" command sets its records.
func (o *Options) dnsAddr() string { return region.LoopbackAddress(o.BasePort + 230) }

func (in *installation) startDNS() error {
	server, err := dnstest.Listen(in.dnsAddr())
	if err != nil {
		return fmt.Errorf("cannot start the demo DNS server: %w", err)
	}
	in.dns = server
	in.stopFuncs = append(in.stopFuncs, server.Close)
	in.manifest.DNS = server.Address
	return nil
}

// maxRecordSize is the maximum size of a demo TXT record in bytes.
const maxRecordSize = 1 << 10

// handlePutDNS handles PUT /dns/{name}. The request body becomes the only TXT record for that domain name. An empty
// body removes the record.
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

// SetTXTRecord sets the only TXT record for a domain name, or removes the record if the given text is empty. The record is
// served by the dev command that is running in dir.
func SetTXTRecord(ctx context.Context, dir, name, text string) error {
	return sendControlRequest(ctx, dir, http.MethodPut, "dns", name, text)
}
