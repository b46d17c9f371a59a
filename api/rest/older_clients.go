package rest

import (
	"reflect"

	"paas/cluster"
)

// withoutVisitorRE matches the User-Agent of the released clients that reject a response with cluster.RoleVisitor.
// Nothing else in their requests tells them from the first release with that role.
var withoutVisitorRE = cluster.Pattern(`^paas (\S+-g)?(fe16b46|1f2dbb2)`)

// forClient returns a response body in a form that the client can decode. It does not modify body.
func forClient(userAgent string, body any) any {
	if body == nil || !withoutVisitorRE().MatchString(userAgent) {
		return body
	}
	if b, adapts := body.(interface{ ForOlderClient() any }); adapts {
		body = b.ForOlderClient()
	}
	return withoutVisitors(reflect.ValueOf(body)).Interface()
}

// withoutVisitors returns a deep copy of v in which visitors have no role, which is true of all that such a client can do.
func withoutVisitors(v reflect.Value) reflect.Value {
	out := reflect.New(v.Type()).Elem()
	out.Set(v)
	switch kind := v.Kind(); {
	case v.IsZero():
	case v.Type() == reflect.TypeFor[cluster.Role]() && cluster.Role(v.Uint()) == cluster.RoleVisitor:
		out.SetZero()
	case kind == reflect.Pointer:
		out.Set(withoutVisitors(v.Elem()).Addr())
	case kind == reflect.Struct:
		for _, field := range out.Fields() {
			if field.CanSet() {
				field.Set(withoutVisitors(field))
			}
		}
	case kind == reflect.Slice && v.Type().Elem() != reflect.TypeFor[byte]():
		out.Set(reflect.MakeSlice(v.Type(), v.Len(), v.Len()))
		for i := range v.Len() {
			out.Index(i).Set(withoutVisitors(v.Index(i)))
		}
	case kind == reflect.Map:
		out.Set(reflect.MakeMap(v.Type()))
		for key, value := range v.Seq2() {
			out.SetMapIndex(key, withoutVisitors(value))
		}
	}
	return out
}
