// Package wait lets tests wait for a condition in real time, without failing on a busy machine.
package wait
