/// A cluster's files as a mounted directory, through the kernel's FUSE protocol.
///
/// Start with [FuseMount] and [FuseRequestHandler].
package io.lumeo.fuse;
