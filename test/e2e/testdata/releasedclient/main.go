// This program is built with the Go client of a released version. It changes a variable of the app probe, rolls that
// back, and prints what it sees of the cluster. Its arguments are the server's URL and the file of its CA.
package main

import (
	"context"
	"fmt"
	"log"
	"os"

	"paas/api"
	"paas/cluster"
	"paas/identity"
)

func main() {
	ctx := context.Background()
	c := must(api.NewClient(api.ClientConfig{URL: os.Args[1], Token: cluster.Redacted(os.Getenv("CLIENT_TOKEN")),
		TLS: identity.PinnedConfig(string(must(os.ReadFile(os.Args[2]))))}))
	await := func(r *api.DeployResult) {
		if err := c.WatchDeployment(ctx, r.App, r.Deployment, func(api.Progress) {}); err != nil {
			log.Fatal(err)
		}
	}
	changed := must(c.ChangeConfig(ctx, "probe", api.ChangeConfig{Set: map[string]cluster.Redacted{"FROM_CLIENT": "1"}}))
	await(changed)
	await(must(c.Rollback(ctx, "probe", api.Rollback{})))
	fmt.Println("new releases:", 1+int(must(c.App(ctx, "probe")).Current-changed.Release))
	fmt.Println("nodes:", len(must(c.Nodes(ctx))))
	fmt.Println("services of the project:", len(must(c.Project(ctx, "store")).Apps))
	fmt.Println("volume:", must(c.Volumes(ctx, "shop"))[0].Name)
	fmt.Println("standby:", must(c.App(ctx, "db")).Service != nil && len(must(c.Volumes(ctx, "db"))) == 2)
}

func must[T any](v T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return v
}
