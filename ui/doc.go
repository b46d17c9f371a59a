// Package ui is the dashboard: pages that Go renders from API responses, one style sheet, and scripts that keep the
// pages live.
//
// It calls the API like any other client, with the token of the browser's session, so the API alone authorizes. It
// keeps no state. A page is a function of its URL and the API's responses; after a change, the script fetches the page
// again and patches the differences. Pages load nothing from other hosts, and work without the script as far as they
// can.
package ui
