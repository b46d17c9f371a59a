// Package redundancy serves the predictions of package whatif, and watches whether the cluster still survives the loss
// of any node and of any zone. That it once did is in the state, so the alert does not depend on which server leads.
package redundancy
