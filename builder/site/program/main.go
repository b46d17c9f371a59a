// Command program serves a static site in its container: "program serve-static DIR". During the image build, "program
// finish-static" compresses the site's files. It is separate from paas to keep it small, because it is in the image and
// the memory of every site.
package main

import (
	"context"
	"log/slog"
	"os"
	"os/signal"
	"syscall"

	"paas/builder/site"
)

func main() {
	log := slog.New(slog.NewTextHandler(os.Stderr, nil))
	if len(os.Args) == 2 && os.Args[1] == "finish-static" {
		if err := site.Finish(site.Folder, os.Stdout); err != nil {
			log.Error("cannot finish the site", "err", err)
			os.Exit(1)
		}
		return
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := site.Serve(ctx, os.Args[len(os.Args)-1], "", log); err != nil {
		log.Error("cannot serve the site", "err", err)
		os.Exit(1)
	}
}
