// Package databases has the pages that create, link and resize databases.
package databases
