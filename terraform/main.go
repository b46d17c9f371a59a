// Command terraform-provider-paas is the provider of paas for Terraform and OpenTofu. README.md describes its resources.
//
// It is a module of its own, which keeps the plugin framework out of paas. Its acceptance tests are in test/e2e.
package main

import (
	"context"
	"log"

	"github.com/hashicorp/terraform-plugin-framework/provider"
	"github.com/hashicorp/terraform-plugin-framework/providerserver"
)

// address is the provider's source address. No registry serves it: users install it from a file system mirror.
const address = "paas.local/paas/paas"

// version is set by the linker.
var version = "dev"

func main() {
	newProvider := func() provider.Provider { return paasProvider{} }
	if err := providerserver.Serve(context.Background(), newProvider, providerserver.ServeOpts{Address: address}); err != nil {
		log.Fatal(err)
	}
}
