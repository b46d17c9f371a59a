// Package settings has the command "paas settings".
package settings
