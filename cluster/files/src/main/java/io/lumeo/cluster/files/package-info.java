/// The client for a cluster's files: uploads into segments, verified downloads, compaction and
/// recovery.
///
/// Start with [VersionedFileStore], the blocking interface, and [AsyncFileClient]. See
/// `docs/design/cluster-files.md`.
package io.lumeo.cluster.files;
