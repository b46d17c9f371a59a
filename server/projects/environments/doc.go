// Package environments copies projects: it clones them, prepares the environments of their reviews, compares them, and
// promotes their images.
//
// An environment is a project with a parent, so its apps need no special case. A clone describes the running source as an
// api.Project and applies that, so it has the plan, the verdict and the idempotent steps of any project. Tasks run clones and
// promotions, and run them again after a leader change.
//
// A variable is copied only if the user names it, or if it merely points into the project. In a copied value, everything
// that belongs to the source is replaced with its counterpart: generated secrets, database logins and host names.
package environments
