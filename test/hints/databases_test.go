//go:build slow

package hints

import "testing"

const createDB = "paas databases create valkey db --plan tiny"

func TestHintsAboutDatabases(t *testing.T) {
	linked := after(createDB, "paas link db -a blog")
	runRows(t, []row{
		{name: "destroying a linked database", given: linked, run: "paas databases destroy db --yes"},
		{name: "the data of a destroyed database", given: after(createDB, "paas databases destroy db --yes"), run: createDB,
			resolved: shows("paas databases info db", "healthy")},
		{name: "a link whose variable is taken", given: after(createDB, "paas config set REDIS_URL=x -a blog"), run: "paas link db -a blog",
			resolved: shows("paas links -a blog", "db")},
		{name: "a link in the wrong order", given: after(createDB), run: "paas links add db blog", resolved: shows("paas links -a blog", "db")},
		{name: "cloning the volume of a database", given: after(createDB, "paas databases backup db"), run: "paas volumes clone data copy -a db",
			fill: map[string]string{"NEW": "copy"}, resolved: shows("paas databases info copy", "healthy")},
		{name: "a backup of a stopped database", given: after(createDB, "paas ps stop -a db"), run: "paas databases backup db"},
	})
}
