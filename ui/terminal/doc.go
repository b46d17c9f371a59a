// Package terminal has the browser terminal. The server emulates it and sends the lines that changed.
package terminal
