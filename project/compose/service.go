package compose

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/compose-spec/compose-go/v2/types"

	"paas/api"
	"paas/cluster"
)

// service is a service or a job of the file, and its translation.
type service struct {
	*loader
	types.ServiceConfig
	name string
	// skipped services are translated too, so that the others do not change, but they are not applied.
	skipped bool
	// keys holds the service as the file has it. triggers is nil unless it is one of the file's jobs.
	keys     map[string]any
	triggers *types.TriggerConfig

	ext extension
	// labels has the labels of all sources, with keys in lower case.
	labels map[string]label
	// public lists the HTTP ports, the main one first. A port of 0 is the one that the image exposes.
	public []int
	// fromLabels are the routes of labels that the service gets.
	fromLabels []labelRoute
	// envPort is the variable PORT.
	envPort int
	// bootLimit replaces the default time to become healthy, unless it is 0.
	bootLimit time.Duration
	// secretParts counts the variables that hold a part of a secret.
	secretParts int
	process     cluster.Process
	out         api.ProjectService
}

// translate translates the services. Each stage needs the one before it for all of them.
func (l *loader) translate(ctx context.Context) {
	for _, v := range l.model.Volumes { // empty options leave an ordinary volume
		maps.DeleteFunc(v.DriverOpts, func(_, value string) bool { return value == "" })
	}
	for _, s := range l.services {
		s.out = api.ProjectService{Name: s.name, App: cluster.ProjectName(l.model.Name).AppName(s.name),
			Env: map[string]cluster.Redacted{}, Variables: map[string]api.ServiceVariable{}}
		s.readExtension()
		s.reviewKeys()
		s.readLabels()
		if s.out.Database == nil {
			s.readEnvironment()
		}
	}
	l.findRoutes()
	l.addWebDomains()
	l.writable, l.middlewares = l.writablePaths(), l.definedMiddlewares()
	for _, s := range l.services {
		s.readNetworks()
		s.readDependencies()
		s.readPorts()
	}
	l.readPaths()
	for _, s := range l.services {
		if s.out.Database == nil && !s.skipped {
			s.readImage(ctx)
			s.correctImage()
			s.readProcess()
			s.readMounts()
			s.reviewLabels()
			s.reviewExternalNetworks()
		}
	}
	l.correctURLs()
	l.resolveAddresses()
	l.replaceDatabases()
	for _, s := range l.services {
		if !s.skipped {
			s.collectVariables()
			s.linkDatabases()
			l.Project.Services = append(l.Project.Services, s.out)
		}
	}
	l.checkCycles()
}

// find returns a service of the file, or nil.
func (l *loader) find(name string) *service {
	if i := slices.IndexFunc(l.services, func(s *service) bool { return s.name == name }); i >= 0 {
		return l.services[i]
	}
	return nil
}

// remark returns a note about a key. What follows a colon in key only helps to find the line.
func (s *service) remark(key string, fixes cluster.Fixes, text string) api.PlanNote {
	n := api.PlanNote{Service: s.name, Text: text}.WithFixes(fixes...)
	n.Key, _, _ = strings.Cut(key, ":")
	n.File, n.Line = s.locate(s.name, strings.Replace(key, ":", ".", 1))
	return n
}

func (s *service) note(key, hint, format string, args ...any) {
	s.noteWithFixes(key, cluster.TextOnly(hint), format, args...)
}

func (s *service) noteWithFixes(key string, fixes cluster.Fixes, format string, args ...any) {
	if !s.skipped {
		s.Notes = append(s.Notes, s.remark(key, fixes, fmt.Sprintf(format, args...)))
	}
}

func (s *service) refuse(key, hint, format string, args ...any) {
	s.refuseWithFixes(key, cluster.TextOnly(hint), format, args...)
}

func (s *service) refuseWithFixes(key string, fixes cluster.Fixes, format string, args ...any) {
	if !s.skipped {
		s.Refusals = append(s.Refusals, s.remark(key, fixes, fmt.Sprintf(format, args...)))
	}
}

// offer returns the fixes of a hint that has one command.
func offer(text, command string, args ...any) cluster.Fixes {
	return cluster.Fixes{cluster.NewFix(text, command, args...)}
}

// accept refuses a key if err is not nil, and reports whether it is.
func (s *service) accept(key string, err error) bool {
	if !s.skipped {
		s.noteOutside(err)
	}
	if e, ours := errors.AsType[*cluster.Error](err); ours {
		s.refuseWithFixes(key, e.AllFixes(), "%s", strings.TrimSuffix(e.Message+": "+e.Reason, ": "))
	} else if err != nil {
		s.refuse(key, "", "%v", err)
	}
	return err == nil
}

// readEnvironment merges env_file and environment.
func (s *service) readEnvironment() {
	env := map[string]string{}
	for _, f := range s.ServiceConfig.EnvFiles {
		path := resolve(s.root, f.Path)
		if s.templateEnv != nil && path == filepath.Join(s.root, ".env") {
			maps.Copy(env, s.templateEnv)
			f.Required = false
		}
		more, err := s.readEnvFile(path, f.Format, env)
		if missing := cluster.KindOf(err) == cluster.KindNotFound; missing && !bool(f.Required) {
			continue
		} else if missing {
			err = s.missingEnvFile(path)
		}
		s.accept("env_file:"+filepath.Base(f.Path), err)
		s.listFile(s.name, path, "variables")
		maps.Copy(env, more)
	}
	for _, key := range slices.Sorted(maps.Keys(s.Environment)) {
		value := s.Environment[key]
		if declaresRoute(key, value) {
			value = nil
		}
		if value != nil {
			env[key] = *value
		} else if passed, ok := s.lookup(key); ok {
			env[key] = passed
		}
	}
	for key, value := range env {
		s.out.Env[key] = cluster.Redacted(s.tracer.reveal(value))
	}
	s.readPortVariable()
}

func (s *service) readEnvFile(path, format string, earlier map[string]string) (map[string]string, error) {
	if format != "raw" {
		return s.readEnv(path, earlier)
	}
	text, err := s.readText(path)
	env := map[string]string{}
	for line := range strings.Lines(text) {
		if key, value, ok := strings.Cut(strings.TrimSuffix(line, "\n"), "="); ok && !strings.HasPrefix(key, "#") {
			env[strings.TrimSpace(key)] = value
		}
	}
	return env, err
}

func (s *service) readDependencies() {
	all := map[string]bool{}
	for _, link := range s.Links {
		name, _, _ := strings.Cut(link, ":")
		all[name] = true
	}
	for name, d := range s.DependsOn {
		all[name] = d.Required
	}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		switch {
		case s.find(name) != nil:
			s.out.DependsOn = append(s.out.DependsOn, name)
		case all[name]:
			s.refuse("depends_on:"+name, "", "there is no service %.60q", name)
		}
	}
}

// awaited reports whether another service waits for s with a condition.
func (s *service) awaited(condition string) bool {
	return slices.ContainsFunc(s.services, func(o *service) bool { return o.DependsOn[s.name].Condition == condition })
}

// linkDatabases gives the service the URL of each managed database that it depends on.
func (s *service) linkDatabases() {
	for _, name := range s.out.DependsOn {
		stated := slices.ContainsFunc(s.out.Links, func(l api.ServiceLink) bool { return l.To == name })
		if s.out.Database == nil && s.find(name).out.Database != nil && !stated {
			s.out.Links = append(s.out.Links, api.ServiceLink{To: name, Default: true})
		}
	}
}

// checkCycles refuses services that depend on themselves.
func (l *loader) checkCycles() {
	done := map[string]bool{}
	var visit func(s *service, path []string)
	visit = func(s *service, path []string) {
		if i := slices.Index(path, s.name); i >= 0 {
			s.refuse("depends_on", "remove one of these dependencies", "the services wait for each other: %s → %s",
				strings.Join(path[i:], " → "), s.name)
			return
		}
		if done[s.name] {
			return
		}
		done[s.name] = true
		for _, name := range s.out.DependsOn {
			visit(l.find(name), append(path, s.name))
		}
	}
	for _, s := range l.services {
		visit(s, nil)
	}
}
