// Package guides tests the customers' guides as a node serves them, and the links from refusal pages and emails. The links from the
// console are tested with the console. The region runs in the test's process.
package guides
