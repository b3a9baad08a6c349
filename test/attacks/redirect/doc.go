// Package redirect provides a corpus of return URLs for open redirect tests. Each URL either takes a browser away from
// the redirecting origin, or appears to do so to some URL parsers but not to others. Origin computes where a browser
// actually goes.
//
// The package only models browsers. It does not decide which URLs Domicile accepts.
package redirect
