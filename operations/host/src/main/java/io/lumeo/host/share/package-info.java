/// Publishes mounted volumes through this host's Samba, NFS server and automounter. See
/// `docs/design/shares.md`.
///
/// Start with [ShareManager].
package io.lumeo.host.share;
