// Package console tests the console's pages and forms, setup links and brands, in a region that runs in the test's process.
// It reads the HTML and submits forms as a browser without JavaScript would, and never starts a real browser.
package console
