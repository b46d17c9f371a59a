package advice

// place is where the dashboard does the work of some commands.
type place struct {
	// commands are separated by commas. The longest match wins. One that ends in -p matches only with a project.
	commands string
	name     string
	// In address, APP stands for the value of -a, and ARG for that project, or else for the first argument.
	address string
}

// places also has the commands that need a host or local files. The manual explains those.
var places = []place{
	{"apps,tasks", "the Overview page", "/"},
	{"tasks watch,tasks cancel", "the task's page", "/tasks/ARG"},
	{"status,ps,restart,maintenance,volumes keep", "the app's Overview page", "/apps/APP"},
	{"apps create,templates,sample", "the New page", "/new"},
	{"apps update,apps rename,apps destroy,git,traffic,cache,updates", "the app's Settings page", "/apps/APP/settings"},
	{"deploy,deployments,releases,rollback,rebuild,promote,builds", "the Deployments page", "/apps/APP/deploys"},
	{"logs", "the Logs page", "/apps/APP/logs"},
	{"metrics,top", "the Metrics page", "/apps/APP/metrics"},
	{"config", "the Variables page", "/apps/APP/config"},
	{"scale,autoscale,ps resize,ps suggest,ps check", "the Scale page", "/apps/APP/scale"},
	{"links add,links remove,link,unlink", "the app's Databases page", "/apps/ARG/databases"},
	{"links", "the app's Databases page", "/apps/APP/databases"},
	{"volumes", "the Volumes page", "/apps/APP/volumes"},
	{"volumes backup,volumes backups,volumes restore", "the volume's Backups page", "/apps/APP/backups"},
	{"jobs", "the Cron jobs page", "/apps/APP/jobs"},
	{"run,jobs runs,jobs cancel,runs", "the One-off jobs page", "/apps/APP/runs"},
	{"exec", "the Terminal page", "/apps/APP/terminal"},
	{"domains,ports", "the app's Domains page", "/apps/APP/domains"},
	{"source", "the Source page", "/apps/APP/source"},
	{"reviews", "the Review apps page", "/apps/APP/reviews"},
	{"access", "the app's Access page", "/apps/APP/access"},
	{"plan,apply", "the Compose page", "/new/compose"},

	{"projects", "the Projects page", "/projects"},
	{"projects create", "the New project page", "/new/project"},
	{"projects info,status -p", "the project's Overview page", "/projects/ARG"},
	{"projects clone,projects diff,promote -p", "the project's Environments page", "/projects/ARG/environments"},
	{"projects approve,source -p", "the project's Source page", "/projects/ARG/source"},
	{"config -p", "the project's Variables page", "/projects/ARG/config"},
	{"reviews -p", "the project's Reviews page", "/projects/ARG/reviews"},
	{"access -p", "the project's Access page", "/projects/ARG/access"},
	{"projects add,projects remove,projects rename,projects protect,projects unprotect,projects destroy", "the project's Settings page", "/projects/ARG/settings"},

	{"databases", "the Databases page", "/databases"},
	{"databases info", "the database's Overview page", "/apps/ARG"},
	{"databases tables,databases query", "the database's Data page", "/apps/ARG/data"},
	{"databases queries,databases locks", "the database's Queries page", "/apps/ARG/queries"},
	{"databases logs", "the database's Logs page", "/apps/ARG/logs"},
	{"databases rotate", "the database's Connect page", "/apps/ARG/connect"},
	{"databases config", "the database's Tuning page", "/apps/ARG/tuning"},
	{"databases destroy", "the database's Settings page", "/apps/ARG/settings"},
	{"databases console,databases psql", "the database's Console page", "/apps/ARG/terminal"},
	{"databases backup,databases backups,databases restore", "the database's Backups page", "/apps/ARG/backups"},
	{"databases scale,databases standby,databases fail-over,databases upgrade", "the database's Plan page", "/apps/ARG/plan"},

	{"nodes,cluster,version", "the Cluster page", "/cluster"},
	{"nodes disk", "the node's page", "/nodes/ARG"},
	{"join", "the Cluster page", "/cluster/add"},
	{"cluster upgrade", "the Upgrade page", "/upgrade"},
	{"events", "the Audit log page", "/events"},
	{"alerts", "the Alerts page", "/alerts"},
	{"backup", "the Backups page", "/backups"},
	{"certs", "the Certificates page", "/certificates"},
	{"registry", "the Registries page", "/registries"},
	{"drains", "the Log drains page", "/drains"},
	{"settings", "the Cluster settings page", "/settings"},
	{"source github", "the GitHub App page", "/github"},
	{"users", "the Users page", "/people"},
	{"token,keys", "the Tokens page", "/tokens"},
	{"login,open", "the sign-in page", "/login"},

	{"help", "the manual", "/manual"},
	{"builds explain,build", "“Builds” in the manual", "/manual/builds"},
	{"cp,proxy", "“Processes” in the manual", "/manual/processes"},
	{"export", "“Docker Compose” in the manual", "/manual/compose"},
	{"import", "“Migrating from Docker platforms” in the manual", "/manual/from-docker"},
	{"doctor", "“Troubleshooting” in the manual", "/manual/troubleshooting"},
	{"install,uninstall,up,down,server,agent", "“Installation” in the manual", "/manual/install"},
	{"cluster recover,nodes label", "“Cluster” in the manual", "/manual/cluster"},
	{"backup restore,backup verify,backup list", "“Backups” in the manual", "/manual/backups"},
	{"databases import,databases export", "“Databases” in the manual", "/manual/databases"},
	{"volumes orphans,volumes adopt,volumes destroy-orphan,volumes accept-loss,volumes move,volumes unsaved,nodes offer", "“Volumes” in the manual", "/manual/volumes"},
}

// fields names the field of a form for each flag that has one.
var fields = map[string]string{
	"as": "variable", "audience": "audience", "branch": "branch", "ca": "CA certificate", "claim": "claims",
	"client-id": "client ID", "client-secret": "client secret", "command": "command", "connections": "connections",
	"cpu": "CPU", "extensions": "extensions", "groups-claim": "groups claim", "idle": "idle time", "image": "image",
	"inherit": "inherited variables", "max": "maximum", "memory": "memory", "min": "minimum", "name": "name",
	"plan": "plan", "port": "port", "query": "query", "scopes": "scopes", "target": "target", "to": "time",
	"smtp": "SMTP server", "token": "access token", "user": "user name",
}

// checkboxes names the checkbox for each flag that has one.
var checkboxes = map[string]string{"replace": "“Replace the variable”", "copy-data": "the option to copy data",
	"reuse": "the option to reuse data"}
