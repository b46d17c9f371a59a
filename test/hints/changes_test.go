//go:build slow

package hints

import "testing"

func TestAChangeKeepsWhatItDoesNotName(t *testing.T) {
	runRows(t, []row{
		{name: "the zone of a job", given: after("paas jobs set report @daily ok --timezone Europe/Berlin -a blog"), warns: true,
			run: "paas jobs set report @weekly -a blog", says: []string{`"@weekly" in Europe/Berlin, next on`}, follow: []string{},
			resolved: shows("paas jobs -a blog --json", "Europe/Berlin", `"line": "ok"`)},
		{name: "a job of an app with TZ", given: after("paas config set TZ=Asia/Tokyo -a blog"), warns: true,
			run: "paas jobs set report @daily ok -a blog", follow: []string{"to use that zone"}, resolved: shows("paas jobs -a blog", "Asia/Tokyo")},
		{name: "a new job without a command", given: after(), run: "paas jobs set report @daily -a blog",
			resolved: shows("paas jobs -a blog", "report")},
		{name: "swapping a redirect", run: "paas domains add a.example --redirect www.a.example -a blog",
			given: after("paas domains add a.example -a blog", "paas domains add www.a.example --redirect a.example -a blog")},
		{name: "the public URL of a database", given: after("paas databases create postgres db"), run: "paas databases info db --public-url",
			fill: map[string]string{"CIDR": "192.0.2.7"}, resolved: shows("paas databases info db --public-url", "postgres", "@db.", ":5432/")},
	})
}
