package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
)

func main() {
	if err := run(context.Background()); err != nil {
		fmt.Fprintln(os.Stderr, "app:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context) error {
	a := &app{url: os.Getenv("APP_URL"), secret: []byte(os.Getenv("APP_SECRET")), mux: http.NewServeMux()}
	if a.url == "" || len(a.secret) == 0 {
		return errors.New("set APP_URL and APP_SECRET")
	}
	var err error
	if a.db, err = pgxpool.New(ctx, os.Getenv("DATABASE_URL")); err != nil {
		return err
	}
	defer a.db.Close()
	a.mux.HandleFunc("GET /{$}", a.home)
	if err := a.connect(ctx); err != nil {
		return err
	}
	server := &http.Server{
		Addr: "127.0.0.1:" + cmp.Or(os.Getenv("PORT"), "3000"), Handler: http.NewCrossOriginProtection().Handler(a.mux),
		ReadHeaderTimeout: 5 * time.Second,
	}
	return server.ListenAndServe()
}
