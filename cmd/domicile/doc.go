// Command domicile is the product's only binary. It runs a node of a region (serve), runs two regions on a development
// machine (dev), installs a region (init, setup, region), and manages its certificates and keys (pki). It also includes
// the commands from package cli. It contains no business logic: commands parse their flags and call other packages.
package main
