/// Access keys and AWS Signature Version 4.
///
/// Start with [AwsSignatureV4].
package io.lumeo.s3.auth;
