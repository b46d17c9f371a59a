// Package reviews has the commands for review apps.
package reviews
