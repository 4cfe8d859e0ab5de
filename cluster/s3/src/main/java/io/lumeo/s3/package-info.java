/// The S3 API for a cluster's files: buckets, objects, versions, multipart uploads and Object Lock.
///
/// Start with [S3Server]; [S3Router] leads to each operation. See `docs/design/cluster-s3.md`.
package io.lumeo.s3;
