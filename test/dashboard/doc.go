// Command dashboard serves the dashboard of a fake cluster on loopback, and takes screenshots of every page. Its tests
// check the pages in a real browser: accessibility, narrow screens, many apps, many tabs.
package main
