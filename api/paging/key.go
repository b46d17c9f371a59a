package paging

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"strings"

	"paas/cluster"
)

// Key is the position of an item in its list, and must be unique there. Keys are compared field by field.
type Key struct {
	Rank int64 `json:"r,omitempty"`
	// Text is compared byte by byte.
	Text string `json:"t,omitempty"`
	// Name is compared in natural order: web-2 precedes web-10.
	Name string `json:"n,omitempty"`
	// ID is compared byte by byte.
	ID string `json:"i,omitempty"`
}

func (k Key) compare(o Key) int {
	if k.Rank != o.Rank {
		return cmp.Compare(k.Rank, o.Rank)
	}
	if c := strings.Compare(k.Text, o.Text); c != 0 {
		return c
	}
	if k.Name != o.Name {
		return cluster.CompareNames(k.Name, o.Name)
	}
	return strings.Compare(k.ID, o.ID)
}

// cursor is the key after which a page starts, with the name of its list.
type cursor struct {
	List string `json:"l"`
	Key
}

func encodeCursor(list string, k Key) string {
	text, _ := json.Marshal(cursor{list, k}) // strings and numbers always encode
	return base64.RawURLEncoding.EncodeToString(text)
}

func decodeCursor(list, text string) (Key, error) {
	var c cursor
	data, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil || json.Unmarshal(data, &c) != nil || c.List != list {
		return Key{}, cluster.Invalid("cursor", "invalid cursor").Because("it does not come from a page of %s", list).
			WithHint("remove the cursor to get the first page; in the API, Paas-Next-Cursor has the next one")
	}
	return c.Key, nil
}
