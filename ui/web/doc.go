// Package web is the base of the dashboard's pages: sessions, routing, forms, navigation, templates and assets.
//
// A feature adds its templates and routes to a Site. Its handlers get a Visit, and return a View or the URL to redirect
// to.
package web
