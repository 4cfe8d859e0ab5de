/// The checksums of objects and multipart uploads.
///
/// Start with [ChecksumAlgorithm].
package io.lumeo.s3.checksum;
