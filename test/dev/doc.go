// Package dev tests `domicile dev` the way a new user would try it. The tests start two regions with one command, use
// them in a browser, and kill a node. They read the regions' URLs from dev.json.
package dev
