package compose

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"paas/api"
	"paas/cluster"
)

const (
	// translatedKeys are the keys of a service that other files of this package read.
	translatedKeys = `build cap_add cap_drop command configs container_name depends_on deploy entrypoint env_file environment
		expose extends extra_hosts group_add healthcheck hostname image init links mem_limit mem_reservation net network_mode
		networks pids_limit ports profiles read_only scale secrets shm_size stdin_open stop_grace_period stop_signal tmpfs
		triggers tty ulimits user volumes working_dir security_opt
		deploy.replicas deploy.resources deploy.resources.limits deploy.resources.reservations deploy.resources.limits.memory
		deploy.resources.limits.pids deploy.resources.reservations.memory deploy.resources.reservations.cpus deploy.mode
		deploy.update_config deploy.update_config.order restart deploy.restart_policy
		build.context build.dockerfile build.dockerfile_inline build.target build.secrets pull_policy`
	// limitKeys are translated under cluster.ComposeCPUAndSwap.
	limitKeys = "cpus deploy.resources.limits.cpus memswap_limit"
	// nestedKeys have keys that are reviewed one by one.
	nestedKeys = "build deploy deploy.resources deploy.resources.limits deploy.resources.reservations deploy.update_config"
	// hostKeys give a container access to the host.
	hostKeys = `privileged devices device_cgroup_rules gpus use_api_socket runtime cgroup_parent credential_spec
		deploy.resources.reservations.devices deploy.resources.reservations.generic_resources build.privileged build.entitlements`
	// namespaceKeys do so with most of their values.
	namespaceKeys = "pid ipc uts userns_mode cgroup"
	// placeholderKeys may use values that only the server knows.
	placeholderKeys = "environment command entrypoint healthcheck"
	// databaseKeys apply to a managed database.
	databaseKeys = "image container_name hostname networks network_mode depends_on profiles ports expose extends"
	// pushedKeys apply to a service whose code is pushed.
	pushedKeys = "image build environment env_file volumes deploy scale links " + databaseKeys
)

func among(list, key string) bool { return slices.Contains(strings.Fields(list), key) }

// unsupportedKeys change what a service does, so it must not run without them. The values are hints.
var unsupportedKeys = map[string]string{
	"volumes_from":              "mount the named volumes in both services",
	"external_links":            "link to an app with x-paas.links",
	"pre_start":                 "use x-paas.release, or a service that runs once",
	"post_start":                "run the command in the image's entrypoint",
	"pre_stop":                  "handle stop_signal in the program",
	"provider":                  "remove the service, or use x-paas.managed",
	"models":                    "run the model server as a service",
	"build.additional_contexts": "copy the files into the build context",
	"build.ssh":                 "build the image elsewhere, and name it with image",
}

// ignoredKeys explain why a key has no effect.
var ignoredKeys = map[string]string{
	"logging":                      "paas collects the logs",
	"platform":                     "each node runs the image for its own architecture",
	"cpus":                         "in this project, use x-paas.cpu_limit",
	"deploy.resources.limits.cpus": "in this project, use x-paas.cpu_limit",
	"memswap_limit":                "in this project, use x-paas.swap",
	"deploy.placement":             "use x-paas.constraints",
}

// reviewKeys notes or refuses each key that is not translated.
func (s *service) reviewKeys() {
	var unused []string
	for _, key := range slices.Sorted(maps.Keys(s.keys)) {
		if found, only := s.reservesDatabaseCPU(); found && key == "deploy" && s.out.Database != nil {
			if !only {
				unused = append(unused, "deploy except for its CPU reservation")
			}
			continue
		}
		if !strings.HasPrefix(key, "x-") && (s.out.Database != nil && !among(databaseKeys, key) || s.ext.Code == pushedCode && !among(pushedKeys, key)) {
			unused = append(unused, key)
			continue
		}
		s.reviewKey(key, s.keys[key])
	}
	switch list := strings.Join(unused, ", "); {
	case list != "" && s.out.Database != nil:
		s.note("x-paas.managed", "", "a managed database has its own user, password and volume; ignored: %s", list)
	case list != "":
		s.note("x-paas.code", "", "the app's own source defines its processes; ignored: %s", list)
	}
}

func (s *service) reviewKey(key string, value any) {
	hint, unsupported := unsupportedKeys[key]
	text := fmt.Sprint(value)
	nested, _ := value.(map[string]any)
	switch {
	case key == "x-paas":
		s.checkPlaceholders(key, text)
	case among("x-pass x-pas x-passs x-paaas x-PaaS x-Paas", key):
		s.differs(key, "did you mean x-paas?", "unknown key")
	case strings.HasPrefix(key, "x-") || strings.Contains(key, ".x-"), value == nil, value == false, text == "[]":
	case among(hostKeys, key), among(namespaceKeys, key) && !among("private shareable none", text):
		s.refuseWithFixes(key, offer("remove it, or leave the service out", "paas apply --dry-run --skip %s", s.name), "it needs access to the host")
	case unsupported:
		s.refuse(key, hint, "it is not supported")
	case among(nestedKeys, key):
		for _, sub := range slices.Sorted(maps.Keys(nested)) {
			s.reviewKey(key+"."+sub, nested[sub])
		}
	case among(placeholderKeys, key), among("labels label_file deploy.labels", key): // their readers check the variables
	case key == "build.args":
		s.reviewBuildArgs()
	case key == "container_name", key == "hostname":
		s.refuseCredentials(key, text)
	case among(translatedKeys, key), among(limitKeys, key) && s.follows(cluster.ComposeCPUAndSwap):
		s.checkPlaceholders(key, text)
	default:
		s.reviewIgnored(key)
	}
}

// checkPlaceholders refuses a key that uses a variable whose value is not known here, or is a credential.
func (s *service) checkPlaceholders(key, text string) {
	s.refuseCredentials(key, text)
	for _, name := range slices.Compact(cluster.References(text)) {
		v, known := s.variables[name]
		switch n := s.unsetNote(name); {
		case v.Kind == api.VariableUnset:
			if !s.skipped {
				refusal := s.remark(key+":"+name, n.AllFixes(), n.Text)
				refusal.Unset = name
				s.Refusals = append(s.Refusals, refusal)
			}
		case known:
			s.refuse(key+":"+name, "set it in .env", "%s is generated, so only environment, commands and configs can use it", name)
		}
	}
}

// reviewTopLevel notes a top-level x-paas, in which only templates have keys.
func (l *loader) reviewTopLevel() {
	settings, _ := l.model.Extensions["x-paas"].(map[string]any)
	for _, key := range slices.Sorted(maps.Keys(settings)) {
		if !among("description tested", key) {
			l.Notes = append(l.Notes, api.PlanNote{File: l.shown(l.documents[0].path), Key: "x-paas." + key,
				Text: "ignored at the top level", Hint: "move it into a service"})
		}
	}
}
