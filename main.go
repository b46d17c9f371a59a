// Command paas is a Heroku of one's own in one binary.
package main

import (
	"os"

	"paas/cli"
	"paas/internal/wait"
)

func main() {
	wait.StaggerTicks()
	os.Exit(cli.Main(os.Args, os.Stdin, os.Stdout, os.Stderr))
}
