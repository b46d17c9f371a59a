// Package access decides which clients may reach an app: address lists, rate limits and basic authentication. It also
// finds the client's address behind trusted proxies. It returns verdicts and writes no responses.
package access
