// Package accessreport defines the file format of access reports. It packs a report with its signature, reads a report back, also after
// a spreadsheet has saved it, and compares two reports.
//
// The package never reads the ledger, so the command line can use it without a region. Package access produces the rows.
package accessreport
