/// RPC over TLS, the certificates of nodes and NBD clients, and the event loop of a real process.
///
/// Start with [TlsRpcTransport], [TlsRpcServer] and [CertificateAuthority].
package io.lumeo.cluster.network;
