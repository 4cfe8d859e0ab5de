/// Backups of snapshots and directories in an S3 bucket.
package io.lumeo.copies.buckets;
