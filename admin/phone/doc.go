// Package phone lets signed-in people set their telephone number, and confirm it with a code.
// It never signs anybody in, and never writes a number or a code into errors, logs or metrics.
package phone
