// Package hostfirewall recognizes the firewall that a host's administrator or image has set up, and words the rules that
// paas needs in it. It changes nothing. It does not decide whether traffic is blocked either: a real connection does.
package hostfirewall
