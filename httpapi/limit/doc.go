// Package limit implements rate limits for organizations, applications and client networks. It calculates how long a
// client must wait after exceeding a limit. Package httpapi writes the response.
package limit
