package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"domicile/internal/api"
	"domicile/test/region"
)

// withoutDerivedEmails measures with derived addresses off. The overview then costs more, because it checks whether to offer them.
func withoutDerivedEmails(ctx context.Context, p *benchmarkTarget, measure func() error) error {
	if err := p.setDerivedEmails(ctx, false); err != nil {
		return err
	}
	return errors.Join(measure(), p.setDerivedEmails(ctx, true))
}

// signInToConsole signs in to the console as the operator and returns the session cookie.
func (p *benchmarkTarget) signInToConsole(ctx context.Context) (string, error) {
	var link api.ConsoleLink
	if err := p.CallAdmin(ctx, p.Nodes[0], http.MethodPost, "/console-links", nil, &link); err != nil {
		return "", err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, string(link.URL), http.NoBody)
	if err != nil {
		return "", err
	}
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	req.Header.Set("Sec-Fetch-Site", "same-origin")
	browser := region.NewClient()
	browser.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	resp, err := browser.Do(req)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	for _, cookie := range resp.Cookies() {
		return cookie.Name + "=" + cookie.Value, nil
	}
	return "", fmt.Errorf("the console link did not set a cookie: status %d", resp.StatusCode)
}

// newConsoleWorkload returns a workload whose clients repeatedly load a page of the organization's console.
func newConsoleWorkload(page func(p *benchmarkTarget, n int) string) workload {
	return newPageWorkload(func(p *benchmarkTarget, n int) string { return "/console/" + p.org.Slug + page(p, n) })
}

// newPageWorkload returns a workload whose clients repeatedly load a page as the operator.
func newPageWorkload(path func(p *benchmarkTarget, n int) string) workload {
	return func(p *benchmarkTarget, count int) []client {
		cookie, err := p.signInToConsole(context.Background())
		if err != nil {
			return []client{func() error { return err }}
		}
		clients := make([]client, count)
		for i := range clients {
			c := &conn{address: p.nodeAddress(i)}
			n := i
			clients[i] = func() error {
				n += count
				status, body, err := c.do(fmt.Appendf(nil, "GET %s HTTP/1.1\r\nHost: %s\r\nCookie: %s\r\n\r\n", path(p, n),
					c.address, cookie))
				if err == nil && status != http.StatusOK {
					err = statusError("page", status, body)
				}
				return err
			}
		}
		return clients
	}
}
