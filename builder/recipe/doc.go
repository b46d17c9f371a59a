// Package recipe generates Dockerfiles for apps that have none. Each language has one file, with a function that reads
// the source and a function that writes the stages. The package only reads files, and the same source gives the same
// Dockerfile.
//
// # Rules for every language
//
// The build stage uses the language's full image, which has compilers and headers. The last stage uses the slim image
// of the same release, so that compiled modules run there. Dependencies are installed before the rest of the source is
// copied, unless their installation reads it, so a change to the app alone reinstalls nothing.
//
// The last stage installs the libraries that ldd finds in the build's binaries. Tables of packages are only for programs,
// and for libraries that are loaded by name or that the full image lacks.
//
// Cache mounts hold downloads. They hold build results only for tools that compare contents: tools that compare times,
// such as cargo and make, would consider an older commit up to date.
//
// Every instruction works in Docker 20.10 without a syntax line. Optional files are copied with a pattern such as
// .npmr[c], which may match nothing.
//
// # Config
//
// Steps that build the app see its config as the secret "config", in shell lines NAME='value'. It is stored in no
// layer. BuildKit does not rerun a step when only a secret changed, so the argument CONFIG_VERSION before the step
// changes with the values. Package cachekey keeps the step's layer from other apps.
package recipe
