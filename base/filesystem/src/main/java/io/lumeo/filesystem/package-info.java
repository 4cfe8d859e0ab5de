/// Probes, formats, checks, mounts, freezes, grows, trims and measures the file system of any block
/// device.
///
/// Start with [FileSystemTools].
package io.lumeo.filesystem;
