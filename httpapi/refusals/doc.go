// Package refusals provides the pages that explain to users why a sign-in was refused. The pages never reveal whether a
// user exists, and never show text from external sources.
//
// A page's link to the guides must reveal no more than its text. Pages with the same text therefore share a link, and no link names a
// reason code.
package refusals
