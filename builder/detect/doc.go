// Package detect inspects a source tree. It detects the kind of app, checks the app's own Dockerfile, and derives its
// processes. It owns the files that describe an app: paas.toml, Procfile and app.json. It only reads files, and gives
// the same result for the same tree and image.
//
// Package schema lists the keys of paas.toml.
//
// # Commands
//
// A command of plain words is the argument vector itself: it needs no shell in
// the image and gets SIGTERM as process 1. Anything that only a shell
// understands ($PORT, pipes, globs) runs in the image's own /bin/sh, with exec
// where the line is a single command. Images from a Dockerfile and prebuilt ones
// keep their ENTRYPOINT, which then gets the command as its arguments.
//
// # Defaults of a web process
//
// Its port is paas.toml's, else the only TCP port that the image exposes, else
// 8080; its check is a TCP connection unless paas.toml or app.json say otherwise.
// There is a web process for every image that has a command, unless there is a
// Procfile and it names none.
package detect
