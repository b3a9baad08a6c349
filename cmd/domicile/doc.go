// Command domicile is the single binary of the product. It runs a node of a region (serve), runs two regions on a
// development machine (dev), manages a region's certificates and keys (pki), and includes the commands of package cli.
// It contains no business logic: commands parse their flags and call other packages.
package main
