package detect

import (
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"paas/cluster"
)

// composeFiles are the names that Docker Compose looks for, in its order.
var composeFiles = []string{"compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml"}

// composeService holds the fields of a Compose service that are needed to deploy it as an app.
type composeService struct {
	Build composeBuild `yaml:"build"`
	Image string       `yaml:"image"`
}

// composeBuild is the build key of a service: a folder, or a mapping that names a folder.
type composeBuild struct {
	Context    string `yaml:"context"`
	Dockerfile string `yaml:"dockerfile"`
}

// UnmarshalYAML accepts both forms.
func (b *composeBuild) UnmarshalYAML(n *yaml.Node) error {
	if n.Kind == yaml.ScalarNode {
		return n.Decode(&b.Context)
	}
	type table composeBuild // without this method
	return n.Decode((*table)(b))
}

// composeError returns an error that explains how to deploy the services of a Docker Compose project. It returns nil if
// the tree has no Compose file.
func composeError(fsys fs.FS) error {
	i := slices.IndexFunc(composeFiles, func(name string) bool { return Exists(fsys, name) })
	if i < 0 {
		return nil
	}
	e := Failed("compose", "cannot deploy %s as one app", composeFiles[i]).
		Because("each Compose service is a separate app in paas")
	var file struct {
		Services map[string]composeService `yaml:"services"`
	}
	data, _, err := ReadSmall(fsys, composeFiles[i])
	if err != nil || yaml.Unmarshal(data, &file) != nil || len(file.Services) == 0 {
		return e.WithHint("for each service: paas apps create NAME --no-remote && paas deploy DIR -a NAME")
	}
	var ways []string
	for _, name := range slices.Sorted(maps.Keys(file.Services)) {
		if len(ways) == listedApps {
			ways = append(ways, "and likewise for the other services")
			break
		}
		ways = append(ways, file.Services[name].deploy(name))
	}
	return e.WithHint(strings.Join(ways, "\n"))
}

// deploy returns the command that deploys the service as an app.
func (s composeService) deploy(service string) string {
	app := strings.ReplaceAll(strings.ToLower(service), "_", "-")
	if cluster.AppName(app).Validate() != nil {
		app = "NAME"
	}
	create := "paas apps create " + app + " --no-remote && paas deploy "
	if s.Build == (composeBuild{}) {
		image := s.Image
		if cluster.ValidateImageRef(image) != nil {
			image = "IMAGE"
		}
		return create + "--image " + image + " -a " + app
	}
	dir := path.Clean(s.Build.Context)
	if !fs.ValidPath(dir) || !isPlainName(path.Base("/"+dir)) && dir != "." {
		dir = "DIR"
	}
	way := create + appFolder{dir: dir}.quoted() + " -a " + app
	if s.Build.Dockerfile != "" && s.Build.Dockerfile != "Dockerfile" && isPlainName(s.Build.Dockerfile) {
		way += "  # " + path.Join(dir, ManifestFile) + " needs: [build] dockerfile = \"" + s.Build.Dockerfile + "\""
	}
	return way
}
