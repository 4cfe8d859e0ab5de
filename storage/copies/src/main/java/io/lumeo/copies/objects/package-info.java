/// Object stores: a directory, or a prefix of an S3 bucket.
package io.lumeo.copies.objects;
