// Package logs has the pages for logs, requests and log drains.
package logs
