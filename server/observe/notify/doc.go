// Package notify formats and sends alert notifications to webhooks, chats, mailboxes and Alertmanagers. The caller
// decides when to notify and records deliveries. Addresses and secrets are passed with each call, and never appear in
// logs or errors.
package notify
