/// Checks of the file systems and files in a snapshot.
///
/// Start with [FileSystemContentVerifier].
package io.lumeo.lvm.inspection;
