// Package sources has the pages for Git sources, review apps, the GitHub App and registry logins.
package sources
