package main

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"

	"github.com/gin-gonic/gin"

	"domicile/internal/pause"
)

// ginBaseline is the argument that makes this program run as a baseline server, with a single gin handler that returns
// 1 KB.
const ginBaseline = "yardstick-gin"

func serveGinBaseline(address string) error {
	gin.SetMode(gin.ReleaseMode)
	engine := gin.New()
	body := bytes.Repeat([]byte("x"), 1036)
	engine.GET("/bare", func(c *gin.Context) { c.Data(http.StatusOK, "application/scim+json", body) })
	return http.ListenAndServe(address, engine)
}

// startBaseline starts the named baseline by running this program in a child process. It waits until the child is
// listening on the given address.
func startBaseline(ctx context.Context, name, address string, args ...string) (*exec.Cmd, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	cmd := exec.CommandContext(ctx, self, append([]string{name, address}, args...)...)
	cmd.Stderr = os.Stderr
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	return cmd, awaitListener(ctx, address)
}

func awaitListener(ctx context.Context, address string) error {
	for ctx.Err() == nil {
		c, err := net.Dial("tcp", address)
		if err == nil {
			return c.Close()
		}
		_ = pause.For(ctx, pollInterval)
	}
	return fmt.Errorf("nothing is listening on %s", address)
}

func newGinClients(address string, count int) []client {
	get := formatRequest(http.MethodGet, address, "/bare", "", nil)
	clients := make([]client, count)
	for i := range clients {
		c := &conn{address: address}
		clients[i] = func() error {
			status, body, err := c.do(get)
			if err == nil && status != http.StatusOK {
				err = statusError("bare gin", status, body)
			}
			return err
		}
	}
	return clients
}
