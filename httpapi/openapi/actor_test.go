package openapi

import (
	"net/http/httptest"
	"testing"

	"domicile/internal/api"

	"github.com/gin-gonic/gin"
)

func TestMustCaller_returnsStoredCaller(t *testing.T) {
	c, _ := gin.CreateTestContext(httptest.NewRecorder())
	SetCaller(c, api.Caller{Actor: "somebody", Authority: api.Owner})
	if got := MustCaller(c); got.Actor != "somebody" || got.Authority != api.Owner {
		t.Errorf("acts as %+v", got)
	}
}

func TestMustCaller_panicsWithoutCaller(t *testing.T) {
	c, _ := gin.CreateTestContext(httptest.NewRecorder())
	defer func() {
		if recover() == nil {
			t.Error("a request that nobody was let in for has an actor")
		}
	}()
	MustCaller(c)
}
