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
		t.Errorf("caller = %+v", got)
	}
}

func TestMustCaller_panicsWithoutCaller(t *testing.T) {
	c, _ := gin.CreateTestContext(httptest.NewRecorder())
	defer func() {
		if recover() == nil {
			t.Error("MustCaller did not panic for an unauthenticated request")
		}
	}()
	MustCaller(c)
}
