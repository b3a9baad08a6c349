// Package phone lets signed-in users set their phone number and confirm it with a code. It never signs a user in, and
// never includes a number or a code in errors, logs or metrics.
package phone
