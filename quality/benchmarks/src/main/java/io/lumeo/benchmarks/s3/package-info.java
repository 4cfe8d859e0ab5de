/// Compares the S3 gateway with MinIO and SeaweedFS.
@NullMarked
package io.lumeo.benchmarks.s3;

import org.jspecify.annotations.NullMarked;
