package backup

import (
	"context"
	"errors"
	"io"
	"net/http"
	"strings"
	"sync/atomic"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/s3utils"
)

// partSize is how much of a backup is buffered and sent at a time. With S3's limit of 10,000 parts, a backup can have 160 GB.
const partSize = 16 << 20

// maxReadAttempts is how often a read is tried. People wait for reads, so they fail sooner than uploads, which minio-go tries ten times.
const maxReadAttempts = 3

// Bucket is a place in a service that speaks S3.
type Bucket struct {
	reader       minio.Core
	writer       *minio.Client
	name, prefix string
	versioned    atomic.Bool // a deletion has left a delete marker
}

// BucketConfig identifies a bucket. It needs both keys, or a role. The prefix and the location are optional.
type BucketConfig struct {
	Endpoint  string // https://s3.eu-central-1.amazonaws.com
	Name      string
	Prefix    string // of the names in it; "" or with a slash at its end
	Region    string // the service's name for its region; "": detected
	AccessKey string
	SecretKey string
	Role      *Role
	Transport http.RoundTripper
}

// NewBucket returns a bucket without calling it.
func NewBucket(c BucketConfig) (*Bucket, error) {
	b := &Bucket{name: c.Name, prefix: c.Prefix}
	host, secure := strings.CutPrefix(c.Endpoint, "https://")
	host = strings.TrimPrefix(host, "http://")
	options := minio.Options{
		Creds: credentials.NewStaticV4(c.AccessKey, c.SecretKey, ""), Secure: secure, Region: c.Region,
		Transport: deleteMarkerDetector{c.Transport, &b.versioned},
	}
	if c.Role != nil {
		options.Creds = c.Role.credentials()
	}
	var err error
	if b.writer, err = minio.New(host, &options); err != nil {
		return nil, err
	}
	options.MaxRetries = maxReadAttempts
	if b.reader.Client, err = minio.New(host, &options); err != nil {
		return nil, err
	}
	return b, nil
}

// deleteMarkerDetector notices delete markers, which minio-go's RemoveObject does not report.
type deleteMarkerDetector struct {
	next http.RoundTripper
	seen *atomic.Bool
}

func (w deleteMarkerDetector) RoundTrip(req *http.Request) (*http.Response, error) {
	resp, err := w.next.RoundTrip(req)
	if err == nil && req.Method == http.MethodDelete && resp.Header.Get("X-Amz-Delete-Marker") == "true" {
		w.seen.Store(true)
	}
	return resp, err
}

// String implements Place.
func (b *Bucket) String() string { return "s3://" + b.name + "/" + b.prefix }

// List implements Place.
func (b *Bucket) List(ctx context.Context) (names []string, err error) {
	for object := range b.reader.ListObjectsIter(ctx, b.name, minio.ListObjectsOptions{Prefix: b.prefix}) {
		if object.Err != nil {
			return nil, translateS3Error(object.Err)
		}
		names = append(names, strings.TrimPrefix(object.Key, b.prefix))
	}
	// minio-go ends the list silently with the context, and a short list must not look complete.
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	return names, nil
}

// Create implements Place.
func (b *Bucket) Create(ctx context.Context, name string) (File, error) {
	body, w := io.Pipe()
	u := &upload{PipeWriter: w, done: make(chan error, 1)}
	options := minio.PutObjectOptions{
		PartSize: partSize, ContentType: "application/octet-stream",
		// Object Lock requires a checksum for each part. Google gets one stream instead of parts, whose checksum is not known in advance.
		SendContentMd5: !s3utils.IsGoogleEndpoint(*b.writer.EndpointURL()),
	}
	go func() {
		_, err := b.writer.PutObject(ctx, b.name, b.prefix+name, body, -1, options)
		err = translateS3Error(err)
		_ = body.CloseWithError(err) // the writer gets the error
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
	body, _, _, err := b.reader.GetObject(ctx, b.name, b.prefix+name, minio.GetObjectOptions{})
	return body, translateS3Error(err)
}

// Delete implements Place.
func (b *Bucket) Delete(ctx context.Context, name string) error {
	return translateS3Error(b.writer.RemoveObject(ctx, b.name, b.prefix+name, minio.RemoveObjectOptions{}))
}
