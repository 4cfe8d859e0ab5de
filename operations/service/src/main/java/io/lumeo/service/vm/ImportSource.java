package io.lumeo.service.vm;

import io.lumeo.block.StorageException;
import java.io.IOException;

/// The content of a disk that is being imported.
sealed interface ImportSource permits SourceImage, RawDiskStream {
  /// The size of the disk, in whole sectors.
  long sizeBytes();

  /// Writes the disk to a volume that reads as zeroes, leaving its holes unwritten.
  void copyTo(RangeChannelDevice volume) throws IOException;

  /// Checks that a volume has the content of the disk.
  ///
  /// @throws StorageException if it differs, or the source has changed
  void verify(RangeChannelDevice volume) throws IOException;
}
