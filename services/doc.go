// Package services holds the recipes of databases. A service is an app whose image, process and volume come from a
// recipe, so it is placed, monitored and logged like any other app.
//
// A recipe is a directory of TOML files, named after its kind; Recipe describes their keys. Its scripts run in the bash
// of the database's official image, after prelude.sh. They follow three rules:
//
// - An interrupted first start leaves nothing that the next start would mistake for a database.
// - Every start writes all settings again, so the volume keeps no old settings.
// - No password appears in a program's arguments or in a log.
package services
