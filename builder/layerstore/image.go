package layerstore

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"

	"paas/cluster"
)

// Driver is the storage driver whose files the package reads.
const Driver = "overlay2"

var digestRE = cluster.Pattern(`^sha256:[0-9a-f]{64}$`)

// Image is an image in the engine's store.
type Image struct {
	Config []byte  // the document whose digest is the image's ID
	Layers []Layer // the lowest first
}

// Layer is a layer of an Image.
type Layer struct {
	DiffID string // the digest of its uncompressed tar

	root    string
	chainID string // identifies it together with the layers below, as in the OCI image specification
}

// Open finds an image by its ID. root is the engine's data directory.
func Open(root, id string) (*Image, error) {
	if !digestRE().MatchString(id) {
		return nil, fmt.Errorf("invalid image ID %.80q", id)
	}
	data, err := os.ReadFile(recordPath(root, "imagedb/content", id))
	if err != nil {
		return nil, err
	}
	if got := digestOf(data); got != id {
		return nil, &cluster.DigestError{Want: id, Got: got}
	}
	var config struct {
		RootFS struct {
			DiffIDs []string `json:"diff_ids"`
		}
	}
	if err := json.Unmarshal(data, &config); err != nil {
		return nil, fmt.Errorf("read image %s: %w", id, err)
	}
	image := &Image{Config: data}
	for i, diffID := range config.RootFS.DiffIDs {
		if !digestRE().MatchString(diffID) {
			return nil, fmt.Errorf("read image %s: invalid layer %.80q", id, diffID)
		}
		layer := Layer{DiffID: diffID, root: root, chainID: diffID}
		if i > 0 {
			layer.chainID = digestOf([]byte(image.Layers[i-1].chainID + " " + diffID))
		}
		image.Layers = append(image.Layers, layer)
	}
	return image, nil
}

// Blobs returns the digests under which the engine has pushed or pulled the layer, if it has a record of them.
func (l Layer) Blobs() (digests []string) {
	var records []struct{ Digest string }
	data, err := os.ReadFile(recordPath(l.root, "distribution/v2metadata-by-diffid", l.DiffID))
	if err != nil || json.Unmarshal(data, &records) != nil {
		return nil
	}
	for _, r := range records {
		digests = append(digests, r.Digest)
	}
	return digests
}

func recordPath(root, table, digest string) string {
	return filepath.Join(root, "image", Driver, table, "sha256", digest[len("sha256:"):])
}

func digestOf(data []byte) string { return fmt.Sprintf("sha256:%x", sha256.Sum256(data)) }
