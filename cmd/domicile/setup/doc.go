// Package setup installs a node on this machine from its bundle. It checks everything before it installs anything, and
// can be repeated. It never replaces data, keys or a configuration that differ from the bundle, except the package's
// unchanged example.
package setup
