// Package limit implements rate limits for organizations and client networks, and calculates how long a client must
// wait after exceeding one. It never writes a response, which is left to package httpapi.
package limit
