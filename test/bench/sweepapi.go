package main

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"path"
	"slices"
	"strings"

	"domicile/internal/api"
)

// A getter returns the body of a successful GET. The path can have placeholders.
type getter func(path string) ([]byte, error)

func getJSON(get getter, path string, out any) error {
	body, err := get(path)
	if err != nil {
		return err
	}
	return json.Unmarshal(body, out)
}

// sweepIDs holds the resources that the sweep uses from some lists, by the last segment of the list's path in the API or the console.
// From every other list, it uses the first.
var sweepIDs = map[string][]string{
	"organizations": {"{id}"},
	"archive-parts": {"{id}"},
	"domains":       {"{domain}"},
	"users":         {"{user}"},
	"people":        {"{user}"},
	"groups":        {"{group}", "{group of everybody}"},
	"teams":         {"{team}", "{team of everybody}"},
}

// sweepTexts are a common word, one user's address, and a word that occurs nowhere and is as long as a reference.
var sweepTexts = []string{"garcia", "{email}", "zzyzxqua"}

// sweepSamples holds values for the parameters that do not list theirs. Any other parameter gets its example, or else sweepTexts.
var sweepSamples = map[string][]string{
	"user":        {"{user}"},
	"candidate":   {"{user}"},
	"named":       {"{email}"},
	"group":       sweepIDs["groups"],
	"team":        sweepIDs["teams"],
	"of":          {"{team}"},
	"lacks":       {"{team}"},
	"role":        {"member", "administrator", "owner"},
	"application": {"{application}"},
	"connection":  {"{connection}"},
	"issuer":      {"{issuer}"},
	"slug":        {"{slug}"},
	"prefix":      {"d", "zz"},
	"reference":   {"0A1B2C3D"},
	"event":       {"user.", "connection.changed"},
	"since":       {"{today}"},
	"until":       {"{today}", "{last year}"},
	"after":       {"oldest", "latest"},
	"last":        {"100"},
	"wait":        {"0"},
	"page_size":   {"10"}, // A larger page would be fuller in the large region, and cost more for that reason.
}

// openAPIParameter is a parameter of an operation in the OpenAPI document.
type openAPIParameter struct {
	Name, In, Description string
	Required              bool
	Example               any
	Schema                struct {
		Type any
		Enum []any
	}
}

// listValues returns the values with which the sweep tries a query parameter.
func (p openAPIParameter) listValues() (values []string) {
	for _, value := range p.Schema.Enum {
		values = append(values, fmt.Sprint(value))
	}
	switch {
	case len(values) > 0:
		return values
	case p.Schema.Type == "boolean":
		return []string{"true", "false"}
	case p.Name == "user" && strings.Contains(p.Description, "name"):
		return slices.Concat(sweepSamples[p.Name], sweepTexts)
	case sweepSamples[p.Name] != nil:
		return sweepSamples[p.Name]
	case p.Example != nil:
		return []string{fmt.Sprint(p.Example)}
	}
	return sweepTexts
}

// listAPIRequests returns every GET of the region's OpenAPI document: alone, with each value of each query parameter, and for the
// second page if there is one.
func listAPIRequests(get getter) (all []sweepRequest, _ error) {
	var document struct {
		Paths map[string]struct {
			Get *struct{ Parameters []openAPIParameter }
		}
	}
	if err := getJSON(get, api.Base+"/openapi.json", &document); err != nil {
		return nil, fmt.Errorf("read the OpenAPI document: %w", err)
	}
	for _, template := range slices.Sorted(maps.Keys(document.Paths)) {
		if operation := document.Paths[template].Get; operation != nil {
			for _, request := range fillIDs(template, get) {
				all = append(all, varyQuery(request, operation.Parameters, get)...)
			}
		}
	}
	return all, nil
}

// fillIDs returns a request for each choice of the IDs in an operation's path.
func fillIDs(template string, get getter) []sweepRequest {
	requests := []sweepRequest{newRequest("GET ", "")}
	for segment := range strings.SplitSeq(strings.TrimPrefix(template, "/"), "/") {
		var longer []sweepRequest
		for _, list := range requests {
			known := sweepIDs[path.Base(list.path)]
			switch {
			case !strings.HasPrefix(segment, "{") || list.problem != "":
				longer = append(longer, list.extend("/"+segment, "/"+segment))
			case known != nil:
				for _, id := range known {
					longer = append(longer, list.extend("/"+id, "/"+id))
				}
			default:
				body, _ := get(list.path) // The list's own row shows an error.
				id := findFirstID(body)
				if id == "" {
					list.problem = "no ID for " + segment
				}
				longer = append(longer, list.extend("/"+segment, "/"+url.PathEscape(id)))
			}
		}
		requests = longer
	}
	return requests
}

func (r sweepRequest) extend(name, path string) sweepRequest {
	r.name, r.path = r.name+name, r.path+path
	return r
}

// varyQuery returns the variants of a request. Each has the first value of every required parameter that it does not vary.
func varyQuery(request sweepRequest, parameters []openAPIParameter, get getter) []sweepRequest {
	if request.problem != "" {
		return []sweepRequest{request}
	}
	parameters = slices.DeleteFunc(slices.Clone(parameters), func(p openAPIParameter) bool { return p.In != "query" })
	with := func(name, shown, sent string) sweepRequest {
		variant, separator := request, "?"
		for _, p := range parameters {
			if p.Name == name {
				variant, separator = variant.extend(separator+name+"="+shown, separator+name+"="+sent), "&"
			} else if p.Required {
				pair := separator + p.Name + "=" + p.listValues()[0]
				variant, separator = variant.extend(pair, pair), "&"
			}
		}
		return variant
	}
	all := []sweepRequest{with("", "", "")}
	for _, p := range parameters {
		if p.Name != "page_token" {
			for _, value := range p.listValues() {
				if variant := with(p.Name, value, value); !slices.Contains(all, variant) {
					all = append(all, variant)
				}
			}
			continue
		}
		var page api.NextPage
		if getJSON(get, all[0].path, &page) == nil && page.NextPageToken != "" {
			all = append(all, with(p.Name, anyValue, url.QueryEscape(page.NextPageToken)))
		}
	}
	return all
}

// findFirstID returns the ID of the first resource in a list of the API, or "" if there is none.
func findFirstID(list []byte) string {
	var fields map[string]json.RawMessage
	_ = json.Unmarshal(list, &fields) // Another kind of response has no ID.
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		var resources []struct{ ID json.RawMessage }
		if json.Unmarshal(fields[name], &resources) == nil && len(resources) > 0 && resources[0].ID != nil {
			return strings.Trim(string(resources[0].ID), `"`)
		}
	}
	return ""
}
