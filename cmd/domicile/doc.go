// Command domicile is the whole product in one binary: a node of a hosting region (serve), two regions on a laptop (dev), a region's
// certificates and keys (pki), and the commands of package cli. It never decides anything: commands parse their flags and call other
// packages.
package main
