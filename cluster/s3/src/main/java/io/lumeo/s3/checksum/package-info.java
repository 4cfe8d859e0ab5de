/// The checksums of objects and multipart uploads.
package io.lumeo.s3.checksum;
