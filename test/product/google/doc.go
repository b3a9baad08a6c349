// Package google tests the directory sync with Google Workspace against a stand-in. It never contacts Google.
package google
