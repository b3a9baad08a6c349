package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"strings"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
)

// partSize is how much of a backup is buffered and sent at a time. With S3's limit of 10,000 parts, a backup can have 160 GB.
const partSize = 16 << 20

// Bucket is a place in a service that speaks S3.
type Bucket struct {
	client       *minio.Client
	name, prefix string
}

// BucketConfig identifies a bucket. All fields are required except the prefix and the location.
type BucketConfig struct {
	Endpoint  string // https://s3.eu-central-1.amazonaws.com
	Name      string
	Prefix    string // of the names in it; "" or with a slash at its end
	Location  string // the service's name for its region; "": detected
	AccessKey string
	SecretKey string
	Transport http.RoundTripper
}

// NewBucket returns a bucket without calling it.
func NewBucket(c BucketConfig) (*Bucket, error) {
	host, secure := strings.CutPrefix(c.Endpoint, "https://")
	client, err := minio.New(strings.TrimPrefix(host, "http://"), &minio.Options{
		Creds: credentials.NewStaticV4(c.AccessKey, c.SecretKey, ""), Secure: secure, Region: c.Location, Transport: c.Transport,
	})
	if err != nil {
		return nil, err
	}
	return &Bucket{client, c.Name, c.Prefix}, nil
}

// String implements Place.
func (b *Bucket) String() string { return "s3://" + b.name + "/" + b.prefix }

// List implements Place.
func (b *Bucket) List(ctx context.Context) (names []string, err error) {
	for object := range b.client.ListObjectsIter(ctx, b.name, minio.ListObjectsOptions{Prefix: b.prefix}) {
		if object.Err != nil {
			return nil, explain(object.Err)
		}
		names = append(names, strings.TrimPrefix(object.Key, b.prefix))
	}
	return names, nil
}

// Create implements Place.
func (b *Bucket) Create(ctx context.Context, name string) (File, error) {
	sent, w := io.Pipe()
	u := &upload{PipeWriter: w, done: make(chan error, 1)}
	go func() {
		_, err := b.client.PutObject(ctx, b.name, b.prefix+name, sent, -1, minio.PutObjectOptions{PartSize: partSize, ContentType: "application/octet-stream"})
		err = explain(err)
		_ = sent.CloseWithError(err) // the writer gets the error
		u.done <- err
	}()
	return u, nil
}

// upload is an object that exists only once it is completely sent.
type upload struct {
	*io.PipeWriter
	done chan error
}

// Close implements File.
func (u *upload) Close() error {
	_ = u.PipeWriter.Close()
	return <-u.done
}

var errAborted = errors.New("the upload was given up")

// Abort implements File.
func (u *upload) Abort() { _ = u.CloseWithError(errAborted) }

// Open implements Place.
func (b *Bucket) Open(ctx context.Context, name string) (io.ReadCloser, error) {
	object, err := b.client.GetObject(ctx, b.name, b.prefix+name, minio.GetObjectOptions{})
	if err != nil {
		return nil, explain(err)
	}
	if _, err := object.Stat(); err != nil { // the request is sent only now
		_ = object.Close()
		return nil, explain(err)
	}
	return object, nil
}

// Delete implements Place.
func (b *Bucket) Delete(ctx context.Context, name string) error {
	return explain(b.client.RemoveObject(ctx, b.name, b.prefix+name, minio.RemoveObjectOptions{}))
}

// explain maps a missing object to fs.ErrNotExist. A missing bucket is a different error.
func explain(err error) error {
	if err != nil && minio.ToErrorResponse(err).Code == minio.NoSuchKey {
		return fmt.Errorf("%w: %w", fs.ErrNotExist, err)
	}
	return err
}
