// Package tomlfile parses untrusted TOML in bounded time and memory.
package tomlfile
