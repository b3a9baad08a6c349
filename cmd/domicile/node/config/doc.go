// Package config defines the configuration file of a node: its fields, their units and defaults, and its validation.
//
// The package never opens the files or addresses that a configuration refers to.
package config
