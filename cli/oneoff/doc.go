// Package oneoff holds the commands that work inside containers: run, runs, exec, cp and proxy.
package oneoff
