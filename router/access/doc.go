// Package access decides who may send requests to an app: address lists, rate limits and basic authentication. It also
// finds the client's address behind trusted proxies. It returns verdicts and writes no responses.
package access
