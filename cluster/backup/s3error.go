package backup

import (
	"errors"
	"fmt"
	"io/fs"
	"net/url"

	"github.com/minio/minio-go/v7"

	"domicile/internal/egress"
)

const invalidCredentials = "the storage service rejected the credentials; check the access keys or role in backup.s3"

// errArchived is returned for an object that a lifecycle rule has moved to an archive storage class, where it cannot be
// read.
var errArchived = errors.New("the backup is in an archive storage class; restore the object in the bucket first")

// s3ErrorHints explains the S3 error codes that a misconfiguration can cause.
var s3ErrorHints = map[string]string{
	minio.NoSuchBucket:             "the bucket does not exist; check backup.to and backup.s3.endpoint",
	minio.AccessDenied:             "the credentials lack a required permission for the bucket",
	"InvalidAccessKeyId":           invalidCredentials,
	"SignatureDoesNotMatch":        invalidCredentials,
	"AuthorizationHeaderMalformed": "the bucket is in another region; check backup.s3.location",
	"RequestTimeTooSkewed":         "this machine's clock is out of sync with the storage service",
}

// translateS3Error converts a minio-go error into one that explains the cause. The error for a missing object matches
// fs.ErrNotExist. The error for a missing bucket does not.
func translateS3Error(err error) error {
	if err == nil {
		return nil
	}
	switch code := minio.ToErrorResponse(err).Code; {
	case code == minio.NoSuchKey:
		return fmt.Errorf("%w: %w", fs.ErrNotExist, err)
	case code == "InvalidObjectState":
		return fmt.Errorf("%w (%s: %w)", errArchived, code, err)
	case s3ErrorHints[code] != "":
		return fmt.Errorf("%s (%s: %w)", s3ErrorHints[code], code, err)
	case code != "":
		return fmt.Errorf("%s: %w", code, err)
	case errors.Is(err, egress.ErrRefusedAddress):
		return fmt.Errorf("%s; to use a private network, add the network to backup.s3.allow_private", describeRequestError(err))
	}
	if _, ok := errors.AsType[*url.Error](err); ok {
		return errors.New(describeRequestError(err))
	}
	return err
}

// describeRequestError returns the error message for a failed request, without the URL. The egress package normally
// hides connection details from tenants. They are included here because the operator configured this endpoint and needs
// the details for troubleshooting.
func describeRequestError(err error) string {
	if e, ok := errors.AsType[*egress.Error](err); ok {
		return fmt.Sprintf("%v (%v)", e.Reason, e.Cause)
	}
	if e, ok := errors.AsType[*url.Error](err); ok {
		return e.Err.Error()
	}
	return err.Error()
}
