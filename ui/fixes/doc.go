// Package fixes has the buttons and pages that change how an app is built and started, and deploy it again.
package fixes
