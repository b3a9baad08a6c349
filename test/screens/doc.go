// Command screens takes screenshots of every console page and of some guides, using a region started by `domicile dev`. Each page is
// captured on a desktop, on a phone, in dark mode, and in German.
package main
