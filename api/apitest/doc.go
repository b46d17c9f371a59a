// Package apitest provides an in-memory fake of every service of the HTTP API, for the tests of package api, the CLI
// and the dashboard. A test supplies a dataset, and serves the fake through the real handler:
//
//	f := &apitest.Fake{Data: &apitest.Data{Apps: apps}}
//	h, routes, err := api.NewHandler(api.HandlerConfig{Services: apitest.Services(f), …})
//
// A route needs a method here only if a test needs its data. Otherwise the call is recorded, and its result is empty.
//
// The fake stores only the changes that some test reads back, and its deploys, logs and terminals end immediately. A
// test that needs more embeds the fake and overrides that method.
package apitest
