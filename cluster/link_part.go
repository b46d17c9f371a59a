package cluster

// Part names a piece of the address or the login of a database.
type Part string

// The parts of a database. PartURL and PartPort lead to the connection pool if the link uses it, and the direct
// parts bypass it. PartName is the name of the database on its server.
const (
	PartURL        Part = "url"
	PartDirectURL  Part = "direct_url"
	PartHost       Part = "host"
	PartPort       Part = "port"
	PartDirectPort Part = "direct_port"
	PartUser       Part = "user"
	PartPassword   Part = "password"
	PartName       Part = "name"
)

// Parts returns all parts.
func Parts() []Part {
	return []Part{PartURL, PartDirectURL, PartHost, PartPort, PartDirectPort, PartUser, PartPassword, PartName}
}

// Includes reports whether p is other, or is a URL, which has all parts.
func (p Part) Includes(other Part) bool { return p == other || p == PartURL || p == PartDirectURL }

// LinkPart refers to a part of the database that a link leads to.
type LinkPart struct {
	// Host identifies the link, because it outlasts renames and major upgrades, and is the same in a review app.
	Host Hostname
	// Database is one of Link.Databases, or "" for the main one.
	Database string `cbor:",omitempty"`
	Part     Part
}

// Selector returns what follows the database's name in a template: "url", or "queue.url" for an additional database.
func (p LinkPart) Selector() string {
	if p.Database == "" {
		return string(p.Part)
	}
	return p.Database + "." + string(p.Part)
}

// LinkReference marks the bytes of a variable's value that a LinkPart has filled in. End is exclusive. A new link,
// a password rotation and a review app rewrite these bytes; see server/deploy/datarefs.
type LinkReference struct {
	To         LinkPart
	Start, End int
}

// MaxLinkReferences limits the references in one value. A template with more is refused; in a pasted value, further ones
// are not stored.
const MaxLinkReferences = 32
