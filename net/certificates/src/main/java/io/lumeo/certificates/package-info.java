/// Keys and X.509 certificates, and the credentials of NBD servers and clients in pools and
/// clusters.
///
/// Start with [NbdCertificateAuthority].
package io.lumeo.certificates;
