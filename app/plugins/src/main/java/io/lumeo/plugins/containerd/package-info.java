/// A containerd snapshotter that stores image layers as thin clones.
///
/// Start with [ContainerdSnapshotter].
package io.lumeo.plugins.containerd;
