/// Object stores: a directory, a prefix of an S3 bucket, an SFTP server, or restic's REST server.
///
/// Start with [ObjectStore].
package io.lumeo.copies.objects;
