// Package limit implements rate limits for organizations and client networks. It calculates how long a client must wait
// after exceeding a limit. Writing the response is left to package httpapi.
package limit
