package backupfile

import (
	"slices"

	"paas/cluster"
)

// Contents lists the parts that a complete backup has besides its state.
type Contents struct {
	// Repositories has the owners of all Git repositories with a ref, as in State.RepositoryOwners.
	Repositories []*cluster.App
	Images       []cluster.Image
}

// Required returns the contents of a complete backup of st, in a file or in a bucket.
func Required(st *cluster.State) Contents {
	c := Contents{Images: servingImages(st)}
	for app := range st.RepositoryOwners() {
		if record := st.Repository(app.Name); record != nil && len(record.Refs) > 0 && !app.Destroying {
			c.Repositories = append(c.Repositories, app)
		}
	}
	return c
}

// servingImages are those of current releases, and of those that are being deployed.
func servingImages(st *cluster.State) []cluster.Image {
	var all []cluster.Image
	for app := range st.Apps() {
		versions := []cluster.ReleaseVersion{app.Current}
		if x := st.ActiveDeployment(app.Name); x != nil {
			versions = append(versions, x.Release)
		}
		for _, v := range versions {
			r, err := st.Release(app.Name, v)
			if err != nil {
				continue
			}
			for _, image := range r.Images() {
				if image.Repository != "" && !slices.Contains(all, image) {
					all = append(all, image)
				}
			}
		}
	}
	return all
}
