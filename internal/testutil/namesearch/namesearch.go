package namesearch

import (
	"bytes"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
)

// InMemory returns the fields, as "Type.field", whose strings or bytes contain name. It reads all that root reaches
// through this module's types, except the types in skip. Nothing may change them meanwhile.
func InMemory(root any, name string, skip ...reflect.Type) []string {
	s := search{name: name, skip: skip, seen: map[pointer]bool{}, found: map[string]bool{}}
	s.walk(reflect.ValueOf(root), "")
	return slices.Sorted(maps.Keys(s.found))
}

type pointer struct {
	to reflect.Type
	at uintptr
}

type search struct {
	name  string
	skip  []reflect.Type
	seen  map[pointer]bool
	found map[string]bool
}

func (s *search) walk(v reflect.Value, field string) {
	switch v.Kind() {
	case reflect.String:
		if strings.Contains(v.String(), s.name) {
			s.found[field] = true
		}
	case reflect.Pointer:
		if p := (pointer{v.Type(), v.Pointer()}); !s.seen[p] {
			s.seen[p] = true
			s.walk(v.Elem(), field)
		}
	case reflect.Interface:
		s.walk(v.Elem(), field)
	case reflect.Slice, reflect.Array:
		if v.Kind() == reflect.Slice && v.Type().Elem().Kind() == reflect.Uint8 {
			s.walk(reflect.ValueOf(string(v.Bytes())), field)
			return
		}
		for i := range v.Len() {
			s.walk(v.Index(i), field)
		}
	case reflect.Map:
		for key, value := range v.Seq2() {
			s.walk(key, field)
			s.walk(value, field)
		}
	case reflect.Struct:
		s.walkStruct(v, field)
	}
}

func (s *search) walkStruct(v reflect.Value, field string) {
	switch t := v.Type(); {
	case slices.Contains(s.skip, t):
	case t.PkgPath() == "sync/atomic" && strings.HasPrefix(t.Name(), "Pointer["):
		load, _ := reflect.PointerTo(t).MethodByName("Load")
		s.walk(reflect.NewAt(load.Type.Out(0).Elem(), v.FieldByName("v").UnsafePointer()), field)
	case t.PkgPath() == "" || strings.HasPrefix(t.PkgPath(), "paas/"):
		for f, value := range v.Fields() {
			s.walk(value, t.Name()+"."+f.Name)
		}
	}
}

// InFiles returns the paths below dir, relative to it, that contain name or whose content does.
func InFiles(dir, name string) (paths []string, err error) {
	err = fs.WalkDir(os.DirFS(dir), ".", func(path string, entry fs.DirEntry, err error) error {
		var content []byte
		if err == nil && entry.Type().IsRegular() {
			content, err = os.ReadFile(filepath.Join(dir, path))
		}
		if strings.Contains(path, name) || bytes.Contains(content, []byte(name)) {
			paths = append(paths, path)
		}
		return err
	})
	return paths, err
}
