/// Reads, writes and compares the blocks of thin volumes.
///
/// Start with [ThinDeltaReader] and [ExtentMappingDevice].
package io.lumeo.lvm.transfer;
