// Package refusals provides the pages that explain to users why a sign-in was refused. The pages never reveal whether a
// user exists, and never show text from external sources.
package refusals
