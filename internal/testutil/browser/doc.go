// Package browser starts the distribution's Chromium for tests and screenshots of the dashboard. It keeps no state:
// each call opens its own headless browser.
package browser
