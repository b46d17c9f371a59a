package inspect

import (
	"testing"
	"testing/fstest"
)

func TestConnectionVariablesAreFoundInTheAppsOwnCode(t *testing.T) {
	for _, c := range []struct {
		file, code      string
		postgres, mysql bool
	}{
		{"src/index.ts", "new pg.Pool()", true, false},
		{"index.js", "new pg.Pool({connectionString: process.env.DATABASE_URL})", false, false},
		{"site/settings.py", `os.environ["PGHOST"]`, true, false},
		{"config/database.yml", `host: <%= ENV["MYSQLHOST"] %>`, false, true},
		{"node_modules/pg/index.js", "PGHOST", false, false},
		{"docker-compose.yml", "MYSQL_HOST: db", false, false},
	} {
		tree := fstest.MapFS{"package.json": {Data: []byte(`{"dependencies": {"pg": "8"}}`)}, c.file: {Data: []byte(c.code)}}
		if postgres, mysql := ConnectionVariables(tree); postgres != c.postgres || mysql != c.mysql {
			t.Errorf("%+v: got %v, %v", c, postgres, mysql)
		}
	}
}
