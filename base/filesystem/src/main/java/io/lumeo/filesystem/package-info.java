/// Probes, formats, checks, mounts, freezes, grows, trims and measures the file system of any block
/// device.
package io.lumeo.filesystem;
