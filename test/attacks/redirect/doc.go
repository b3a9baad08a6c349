// Package redirect provides a corpus of return URLs for open redirect tests. Some of the URLs send a browser to another
// origin. Others are ambiguous, so URL parsers disagree on where they lead. The Origin function computes where a
// browser actually goes.
//
// The package only models browsers. It does not decide which URLs Domicile accepts.
package redirect
