/// Object stores: a directory, or a prefix of an S3 bucket.
///
/// Start with [ObjectStore].
package io.lumeo.copies.objects;
