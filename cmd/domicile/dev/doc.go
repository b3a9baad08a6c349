// Package dev implements development mode. One command starts two regions of three node processes each, a load balancer
// for each region, a demo identity provider and a mail server, all on loopback.
//
// The package never runs node code in its own process, and production code never depends on it.
package dev
