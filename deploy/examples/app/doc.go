// Command app is a small application with its own users table, whose people sign in through a region. signin.go is all that it
// needs for that; docs/recipes/go.md explains it. It uses a stock library, and nothing of the product.
package main
