package scim

import (
	"context"
	"encoding/json"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/scim/schema"
)

// ConfigURN is the schema URI of the service provider configuration (RFC 7643 §5).
const ConfigURN = "urn:ietf:params:scim:schemas:core:2.0:ServiceProviderConfig"

type featureSupport struct {
	Supported bool `json:"supported"`
}

type bulkSupport struct {
	Supported      bool `json:"supported"`
	MaxOperations  int  `json:"maxOperations"`
	MaxPayloadSize int  `json:"maxPayloadSize"`
}

type filterSupport struct {
	Supported  bool `json:"supported"`
	MaxResults int  `json:"maxResults"`
}

// pagination describes the supported pagination methods (RFC 9865 §4).
type pagination struct {
	Cursor                  bool   `json:"cursor"`
	Index                   bool   `json:"index"`
	DefaultPaginationMethod string `json:"defaultPaginationMethod"`
	DefaultPageSize         int    `json:"defaultPageSize"`
	MaxPageSize             int    `json:"maxPageSize"`
	CursorTimeout           int    `json:"cursorTimeout"` // in seconds
}

type authenticationScheme struct {
	Type        string `json:"type"`
	Name        string `json:"name"`
	Description string `json:"description"`
	SpecURI     string `json:"specUri"`
	Primary     bool   `json:"primary"`
}

type serviceProviderConfig struct {
	Schemas               []string               `json:"schemas"`
	Patch                 featureSupport         `json:"patch"`
	Bulk                  bulkSupport            `json:"bulk"`
	Filter                filterSupport          `json:"filter"`
	ChangePassword        featureSupport         `json:"changePassword"`
	Sort                  featureSupport         `json:"sort"`
	ETag                  featureSupport         `json:"etag"`
	Pagination            pagination             `json:"pagination"`
	AuthenticationSchemes []authenticationScheme `json:"authenticationSchemes"`
	Meta                  schema.DocumentMeta    `json:"meta"`
}

// ServiceProviderConfig returns the features that the service supports (RFC 7644 §4). It needs no Actor, because the
// response reveals nothing about the organization, not even whether it exists.
func (e *Engine) ServiceProviderConfig(org directory.OrganizationID, q Query) (Response, error) {
	return discoveryResponse(q, serviceProviderConfig{
		Schemas: []string{ConfigURN},
		Patch:   featureSupport{true},
		Bulk:    bulkSupport{true, MaxBulkOperations, MaxBulkBytes},
		Filter:  filterSupport{true, MaxPage},
		Sort:    featureSupport{true},
		ETag:    featureSupport{true},
		Pagination: pagination{
			Cursor: true, Index: true, DefaultPaginationMethod: "index",
			DefaultPageSize: defaultPage, MaxPageSize: MaxPage, CursorTimeout: int(cursorTTL.Seconds()),
		},
		AuthenticationSchemes: []authenticationScheme{{
			Type: "oauthbearertoken", Name: "Bearer token", Primary: true,
			Description: "Send the organization's SCIM token in the Authorization header.",
			SpecURI:     "https://www.rfc-editor.org/info/rfc6750",
		}, {
			Type: "oauth2", Name: "OAuth 2.0",
			Description: "Supports the client credentials, authorization code and refresh token grants. The token endpoint is " + e.Region.URL + "/oauth/token.",
			SpecURI:     "https://www.rfc-editor.org/info/rfc6749",
		}},
		Meta: schema.DocumentMeta{ResourceType: "ServiceProviderConfig", Location: e.BaseURL(org) + "/ServiceProviderConfig"},
	})
}

// ResourceTypes lists the resource types (RFC 7643 §6) of the actor's organization. For the zero Actor, which
// represents a caller without a token, it lists the standard resource types.
func (e *Engine) ResourceTypes(ctx context.Context, org directory.OrganizationID, a Actor, q Query) (Response, error) {
	docs, err := e.buildResourceTypeDocs(ctx, org, a)
	if err != nil {
		return Response{}, err
	}
	return discoveryResponse(q, newDocumentList(docs))
}

// ResourceType returns the resource type with the given name, if it is visible to the actor (see ResourceTypes).
func (e *Engine) ResourceType(
	ctx context.Context, org directory.OrganizationID, a Actor, name string, q Query,
) (Response, error) {
	docs, err := e.buildResourceTypeDocs(ctx, org, a)
	if err != nil {
		return Response{}, err
	}
	for _, doc := range docs {
		if strings.EqualFold(doc.ID, name) {
			return discoveryResponse(q, doc)
		}
	}
	return Response{}, &Error{Status: statusNotFound, Detail: "unknown resource type " + schema.Quote(name)}
}

// Schemas lists the schemas (RFC 7643 §7) of the actor's organization, or the standard schemas for the zero Actor.
func (e *Engine) Schemas(ctx context.Context, org directory.OrganizationID, a Actor, q Query) (Response, error) {
	docs, err := e.buildSchemaDocs(ctx, org, a)
	if err != nil {
		return Response{}, err
	}
	return discoveryResponse(q, newDocumentList(docs))
}

// Schema returns the schema with the given URN, if it is visible to the actor (see Schemas).
func (e *Engine) Schema(ctx context.Context, org directory.OrganizationID, a Actor, urn string, q Query) (Response, error) {
	docs, err := e.buildSchemaDocs(ctx, org, a)
	if err != nil {
		return Response{}, err
	}
	for _, doc := range docs {
		if strings.EqualFold(doc.ID, urn) {
			return discoveryResponse(q, doc)
		}
	}
	return Response{}, &Error{Status: statusNotFound, Detail: "unknown schema " + schema.Quote(urn)}
}

// Me handles all requests to /Me (RFC 7644 §3.11). It always returns 501, because a SCIM token does not belong to a
// user.
func (e *Engine) Me(a Actor) (resp Response, err error) {
	r := e.newRequest(a, directory.SyncGet, opGet, kinds)
	defer r.finish(&resp, &err)
	return Response{}, &Error{
		Status: statusNotImplemented, Detail: "/Me is not supported because a SCIM token does not belong to a user",
	}
}

// loadVisibleTypes returns the resource types that are visible to an actor.
func (e *Engine) loadVisibleTypes(ctx context.Context, a Actor) (*resourceTypes, error) {
	if a.Organization == "" {
		return e.types.standard, nil
	}
	r := e.newRequest(a, directory.SyncGet, opGet, kinds)
	v, err := r.loadView(ctx, state.Confirmed())
	return v.types, err
}

func (e *Engine) buildResourceTypeDocs(
	ctx context.Context, org directory.OrganizationID, a Actor,
) ([]schema.ResourceTypeDoc, error) {
	t, err := e.loadVisibleTypes(ctx, a)
	if err != nil {
		return nil, err
	}
	var docs []schema.ResourceTypeDoc
	for _, rt := range t.byKind {
		docs = append(docs, schema.ResourceTypeDocument(rt, e.BaseURL(org)))
	}
	return docs, nil
}

func (e *Engine) buildSchemaDocs(ctx context.Context, org directory.OrganizationID, a Actor) ([]schema.SchemaDoc, error) {
	t, err := e.loadVisibleTypes(ctx, a)
	if err != nil {
		return nil, err
	}
	var docs []schema.SchemaDoc
	for _, rt := range t.byKind {
		docs = append(docs, schema.SchemaDocument(rt.Core, e.BaseURL(org)))
		for _, extension := range rt.Extensions {
			docs = append(docs, schema.SchemaDocument(extension.Schema, e.BaseURL(org)))
		}
	}
	return docs, nil
}

type documentList[T any] struct {
	Schemas      []string `json:"schemas"`
	TotalResults int      `json:"totalResults"`
	StartIndex   int      `json:"startIndex"`
	ItemsPerPage int      `json:"itemsPerPage"`
	Resources    []T      `json:"Resources"`
}

func newDocumentList[T any](docs []T) documentList[T] {
	return documentList[T]{
		Schemas: []string{ListURN}, TotalResults: len(docs), StartIndex: 1, ItemsPerPage: len(docs), Resources: docs,
	}
}

// discoveryResponse returns a response with a discovery document. Filters are forbidden on discovery endpoints (RFC
// 7644 §4). Pagination, sorting and attribute selection are ignored.
func discoveryResponse(q Query, doc any) (Response, error) {
	if q.HasFilter {
		return Response{}, &Error{Status: statusForbidden, Detail: "discovery documents cannot be filtered (RFC 7644 §4)"}
	}
	body, err := json.Marshal(doc)
	return Response{Status: statusOK, Body: body}, err
}
