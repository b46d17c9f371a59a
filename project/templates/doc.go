// Package templates holds the Compose files of "paas apply --template".
//
// Each has the public service "web". Its first administrator gets a generated password, and the comment at the top,
// which paas apply prints, shows how to read it. Where the software takes no password from its environment, a service
// that runs once sets it as soon as web responds, and x-paas.setup keeps visitors out until then.
//
// Images have tags that their publishers move to each new release: the major version if there is such a tag.
// scripts/image-tags.toml records the source of each.
//
// The top-level key x-paas has the description and, if "make templates" runs the template, the software that it runs.
package templates
