package console

import (
	"encoding/base64"
	"net/url"
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/idp"
	"domicile/internal/saml"
)

// The form describes a SAML identity provider in one of three ways, and fieldSAMLSource says which one the user chose. The
// API instead takes the first that is set, so it would ignore edits to the three fields while there is a metadata URL.
const (
	fieldSAMLSource = "saml_source"
	sourceURL       = "url"
	sourceFile      = "file"
	sourceFields    = "fields"
)

// samlSourceFields lists the required fields of each source.
var samlSourceFields = map[string][]string{
	sourceURL:    {"saml.metadata_url"},
	sourceFile:   {"saml.metadata"},
	sourceFields: {"saml.entity_id", "saml.sso_url", "saml.certificates"},
}

func isSAMLField(field string) bool { return strings.HasPrefix(field, "saml.") }

// chooseSAMLSource returns the source that a form starts with. A file is not stored, so its values appear as fields.
func chooseSAMLSource(values url.Values, provider *idp.Provider) string {
	switch {
	case values.Get("saml.metadata_url") != "":
		return sourceURL
	case values.Get("saml.entity_id") != "":
		return sourceFields
	case provider.SAMLGuide.MetadataURLLabel == "" && !provider.Other():
		return sourceFile
	}
	return sourceURL
}

// applySAMLSource clears the fields of the sources that were not chosen, and converts an uploaded file to text. It returns an
// error for each field that the chosen source lacks.
func applySAMLSource(values url.Values) error {
	chosen := values.Get(fieldSAMLSource)
	var errs []error
	for source, fields := range samlSourceFields {
		for _, field := range fields {
			if source != chosen {
				values.Set(field, "")
			} else if strings.TrimSpace(values.Get(field)) == "" {
				errs = append(errs, directory.Errorf(directory.KindInvalid, field, "%s is required", field))
			}
		}
	}
	if chosen == sourceFile && errs == nil {
		text, err := readSAMLUpload(values, "saml.metadata")
		values.Set("saml.metadata", text)
		return err
	}
	return directory.JoinErrors(errs...)
}

// readSAMLUpload returns the text of the file that was uploaded in a field.
func readSAMLUpload(form url.Values, field string) (string, error) {
	raw, err := base64.StdEncoding.DecodeString(strings.TrimPrefix(form.Get(field), UploadPrefix))
	if err != nil {
		raw = nil
	}
	text, err := saml.FileToText(raw)
	switch {
	case err != nil:
		return "", directory.Errorf(directory.KindInvalid, field, "%s", err)
	case strings.TrimSpace(text) == "":
		return "", directory.Errorf(directory.KindInvalid, field, "choose the metadata file from your identity provider")
	}
	return text, nil
}

// warnAboutSAMLMetadata passes on the warnings in an operation's result if it has read SAML metadata. An uploaded file is not
// stored, so no later page could show them.
func (req *Request) warnAboutSAMLMetadata(result any) {
	if c, ok := result.(api.Connection); ok && c.SAML != nil && c.Discovery != nil {
		req.Warn(c.Discovery.Warnings)
	}
	if r, ok := result.(api.ConnectionRequest); ok && r.SAML != nil && r.Discovery != nil {
		req.Warn(r.Discovery.Warnings)
	}
}

// describesSAMLProvider reports whether a submitted form describes the same application as saved settings. The certificates
// count, because all applications of an Entra ID tenant have the same entity ID and sign-in URL.
func describesSAMLProvider(form url.Values, saved *api.SAMLRegistration) bool {
	value := func(field string) string { return strings.TrimSpace(form.Get(field)) }
	var entered saml.Provider // stays incomplete if the input is invalid, and then matches nothing
	switch form.Get(fieldSAMLSource) {
	case sourceURL:
		return saved.MetadataURL != "" && saved.MetadataURL == value("saml.metadata_url")
	case sourceFile:
		text, _ := readSAMLUpload(form, "saml.metadata")
		entered, _ = saml.ParseMetadata([]byte(text))
	case sourceFields:
		entered.EntityID = value("saml.entity_id")
		entered.Certificates, _ = saml.ParseCertificates([]string{value("saml.certificates")})
	}
	certificates, _ := saml.ParseCertificates([]string{string(saved.Certificates)})
	return entered.EntityID == saved.EntityID && slices.Equal(entered.Certificates, certificates)
}
