package archive

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/http"
	"path"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"paas/cluster"
	"paas/server/outgoing"
)

// Bucket is the Location in S3-compatible storage.
type Bucket struct {
	client       *minio.Client
	web          *outgoing.Transport
	name, folder string
}

// NewBucket returns a client for a bucket. It sends no request.
func NewBucket(b *cluster.Bucket, secret cluster.Redacted, guard outgoing.Guard) (*Bucket, error) {
	server, name, folder, err := b.Parts()
	if err != nil {
		return nil, err
	}
	secure := &tls.Config{}
	if b.CA != "" {
		if secure.RootCAs = x509.NewCertPool(); !secure.RootCAs.AppendCertsFromPEM([]byte(b.CA)) {
			return nil, cluster.Invalid("ca", "the bucket's CA certificate is not valid").
				Because("it must be a PEM certificate")
		}
	}
	web := guard.Transport(&http.Transport{TLSClientConfig: secure, TLSHandshakeTimeout: 10 * time.Second, ResponseHeaderTimeout: time.Minute,
		IdleConnTimeout: time.Minute, DisableCompression: true}, 5*time.Second)
	client, err := minio.New(server.Host, &minio.Options{Creds: credentials.NewStaticV4(b.KeyID, secret.Reveal(), ""),
		Secure: server.Scheme == "https", Region: b.Region, Transport: web, MaxRetries: 2})
	if err != nil {
		return nil, cluster.Invalid("bucket", "the bucket is not valid").Because("%s", outgoing.Excerpt(err.Error()))
	}
	return &Bucket{client, web, name, folder}, nil
}

// Close ends idle connections.
func (b *Bucket) Close() { b.web.CloseIdleConnections() }

func (b *Bucket) key(id cluster.ArchiveID, p Piece) string {
	return path.Join(b.folder, string(id), p.Name())
}

func (b *Bucket) List(ctx context.Context, id cluster.ArchiveID) (map[string]int64, error) {
	sizes := map[string]int64{}
	for o := range b.client.ListObjectsIter(ctx, b.name, minio.ListObjectsOptions{Prefix: path.Join(b.folder, string(id)) + "/"}) {
		if o.Err != nil {
			return nil, o.Err
		}
		sizes[path.Base(o.Key)] = o.Size
	}
	return sizes, ctx.Err()
}

// Folders returns the names of the folders that begin with prefix.
func (b *Bucket) Folders(ctx context.Context, prefix string) (names []string, err error) {
	if b.folder != "" {
		prefix = b.folder + "/" + prefix
	}
	for o := range b.client.ListObjectsIter(ctx, b.name, minio.ListObjectsOptions{Prefix: prefix}) {
		if o.Err != nil {
			return nil, outgoing.Explain(o.Err)
		}
		if strings.HasSuffix(o.Key, "/") {
			names = append(names, path.Base(o.Key))
		}
	}
	return names, ctx.Err()
}

func (b *Bucket) Open(ctx context.Context, id cluster.ArchiveID, p Piece) (io.ReadCloser, error) {
	body, _, _, err := minio.Core{Client: b.client}.GetObject(ctx, b.name, b.key(id, p), minio.GetObjectOptions{})
	return body, err
}

// Put uploads a piece, and reads it back to verify it.
func (b *Bucket) Put(ctx context.Context, id cluster.ArchiveID, p Piece, from io.Reader, size int64) error {
	// Buckets with object lock demand the MD5.
	if _, err := b.client.PutObject(ctx, b.name, b.key(id, p), from, size,
		minio.PutObjectOptions{SendContentMd5: true, NumThreads: 1}); err != nil {
		return fmt.Errorf("write an object: %w", outgoing.Explain(err))
	}
	if _, err := check(ctx, b, id, p); err != nil {
		return fmt.Errorf("read an object back: %w", err)
	}
	return nil
}

func (b *Bucket) Remove(ctx context.Context, id cluster.ArchiveID, p Piece) error {
	return b.client.RemoveObject(ctx, b.name, b.key(id, p), minio.RemoveObjectOptions{})
}

// probeID is the folder of the object that Probe writes.
const probeID = "probe"

// Probe writes, reads, lists and deletes one object. Its error begins with the step that failed.
func (b *Bucket) Probe(ctx context.Context) error {
	const id, text = probeID, "paas tries this bucket"
	sum := sha256.New()
	sum.Write([]byte(text))
	p := Piece{Kind: Full, Until: time.Now().UnixMilli(), Sum: sumOf(sum)}
	if err := b.Put(ctx, id, p, strings.NewReader(text), int64(len(text))); err != nil {
		return err
	}
	sizes, listErr := b.List(ctx, id)
	switch err := b.Remove(ctx, id, p); {
	case listErr != nil:
		return fmt.Errorf("list objects: %w", listErr)
	case sizes[p.Name()] == 0:
		return errors.New("list objects: a newly written object is missing")
	case err != nil:
		return fmt.Errorf("delete an object: %w", err)
	}
	return nil
}
