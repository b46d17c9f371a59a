// Package services holds the recipes of databases. A service is an app whose image, process and volume come from a
// recipe, so it is placed, watched, logged and measured like any other.
//
// A recipe is a directory of TOML files, named after its kind; Recipe describes their keys. Its scripts run in the
// bash of the database's official image, after prelude.sh. They follow three rules:
//
//   - A first start that is cut off leaves nothing that the next one takes for a database.
//   - Every start sets all settings anew, so the volume keeps no old ones.
//   - No password is in a program's arguments or in a log.
package services
