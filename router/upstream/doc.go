// Package upstream manages the router's view of replicas: choosing one for a request, keeping connections to it, and
// ejecting replicas and hosts that refuse connections or stop responding. It does not decide whether to retry a request.
package upstream
