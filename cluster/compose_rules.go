package cluster

// ComposeRule is a rule for reading Compose files that earlier versions did not have. Its value is the first
// ProjectMember.Revision that follows it. A project keeps its revision, so an upgrade never changes what its file means.
type ComposeRule int

// ComposeFeature is a part of a translated file that older servers do not support. Its value is the feature level that
// all servers need. It applies to projects of every revision.
type ComposeFeature int

// This table has all compatibility rules of Compose files. A new rule needs a new revision in NewestRevision.
const (
	ComposeFileSelection    ComposeRule = 1 // override files, COMPOSE_FILE and COMPOSE_PROFILES apply
	ComposeProjectName      ComposeRule = 1 // COMPOSE_PROJECT_NAME has the project's name
	ComposeStrictKeys       ComposeRule = 1 // a difference from Docker Compose is refused, and not only noted
	ComposePullPolicy       ComposeRule = 1 // pull_policy can ask for newer images
	ComposeWholeContext     ComposeRule = 1 // with a .dockerignore, a build also gets the files that Git ignores
	ComposeLabelRoutes      ComposeRule = 1 // the labels of reverse proxies make routes
	ComposeTemplatePaths    ComposeRule = 1 // the paths of a template's domains make routes
	ComposeWebPorts         ComposeRule = 1 // ports are ranked, and more of those that do not serve the web stay private
	ComposeHiddenImageFiles ComposeRule = 1 // a mounted directory hides the image's files at its path
	ComposeExplicitJobs     ComposeRule = 1 // restart: "no" does not keep a service a job
	ComposeAwareClients     ComposeRule = 1 // a client that knows no revisions is refused
	ComposeKnownImages      ComposeRule = 2 // known images get the settings that they need
	ComposeTemplateURLs     ComposeRule = 2 // the URLs of Dokploy templates name the addresses that the router serves
	ComposeCPUAndSwap       ComposeRule = 2 // cpus and memswap_limit apply
	ComposeOwnPort          ComposeRule = 2 // PORT is as the file has it; see Declaration.OmitPort

	ComposeBuildAddresses ComposeFeature = LevelProjectRevisions // addresses of services in build arguments
	ComposeBuildSecrets   ComposeFeature = LevelProjectRevisions // build.secrets
	ComposeFormerDigest   ComposeFeature = LevelProjectRevisions // a second digest of a build's context
	ComposeCopiedDirs     ComposeFeature = LevelProjectRevisions // Declaration.CopiedDirs
	ComposeStoredFile     ComposeFeature = LevelProjectRevisions // the project keeps a pasted file
	ComposeRestartPolicy  ComposeFeature = LevelRestartPolicy    // Container.Restart
)

// AppliesTo reports whether a project of a revision follows the rule.
func (r ComposeRule) AppliesTo(revision int) bool { return revision >= int(r) }

// NewestRevision returns the revision of a new project if the oldest server has a feature level.
func NewestRevision(level int) int {
	switch {
	case level >= LevelOrigins:
		return 2
	case level >= LevelProjectRevisions:
		return 1
	}
	return 0
}
