package store

func init() {
	addedFields["cluster.App.leftovers"] = "it is filled from level 4 on"
	addedFields["cluster.App.named_at"] = "RenameApp fills it from level 4 on"
}
