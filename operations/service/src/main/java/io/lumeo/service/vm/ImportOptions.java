package io.lumeo.service.vm;

import io.lumeo.service.volume.ImportFormat;
import org.jspecify.annotations.Nullable;

/// The options for reading an image file.
///
/// @param format null to take it from the file's extension or header
/// @param verbatim whether the file's bytes are the disk, even if they look like a container
/// @param discardSnapshots whether to accept an image with internal snapshots, which are left out
/// @param sizeBytes the exact length of a raw disk in a pipe; null if it is not known
public record ImportOptions(
    @Nullable ImportFormat format,
    boolean verbatim,
    boolean discardSnapshots,
    @Nullable Long sizeBytes) {
  ImportOptions withFormat(ImportFormat other) {
    return new ImportOptions(other, verbatim, discardSnapshots, sizeBytes);
  }
}
