package console

import (
	"maps"
	"net/url"
)

// The orders in which lists start.
const (
	orderByName    = "name"
	orderByUrgency = "urgency"
)

// withDefaultOrder returns a copy of the request whose query names an order. A page token without an order belongs to the API's
// default order, so such a query stays as it is.
func (req *Request) withDefaultOrder(order string) *Request {
	if req.Query.Get("order") != "" || req.Query.Get("page_token") != "" {
		return req
	}
	sorted := *req
	sorted.Query = url.Values{}
	maps.Copy(sorted.Query, req.Query)
	sorted.Query.Set("order", order)
	return &sorted
}

// listSort is the order of a list, for the partials "sort-header" and "sort-field".
type listSort struct {
	Order string     // the API's order parameter
	query url.Values // the list's filters
}

func (req *Request) listSort() listSort { return listSort{req.Query.Get("order"), req.Query} }

// sortHeader is the header of a sortable column.
type sortHeader struct {
	Label     string
	Direction string // value of aria-sort; empty if the list is sorted by another column
	URL       string // the first page of the list, sorted by this column or reversed
	IsNumber  bool
}

// Column returns the header of a column of names.
func (s listSort) Column(field, label string) sortHeader { return s.newHeader(field, label, field) }

// NumberColumn returns the header of a column of numbers or times. The first click puts the largest value first.
func (s listSort) NumberColumn(field, label string) sortHeader {
	header := s.newHeader(field, label, "-"+field)
	header.IsNumber = true
	return header
}

func (s listSort) newHeader(field, label, firstOrder string) sortHeader {
	header, order := sortHeader{Label: label}, firstOrder
	switch s.Order {
	case field:
		header.Direction, order = "ascending", "-"+field
	case "-" + field:
		header.Direction, order = "descending", field
	}
	query := url.Values{}
	maps.Copy(query, s.query)
	query.Del("page_token")
	query.Set("order", order)
	header.URL = "?" + query.Encode()
	return header
}
