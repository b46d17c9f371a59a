// Package webtest helps to test the handlers of forms.
package webtest
