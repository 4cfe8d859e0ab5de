package io.lumeo.host;

import io.lumeo.block.TrustedDirectory;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import java.util.function.Predicate;

/// Inspects and acts on the [attachments][Attachment] of this host, directly or through the root
/// helper. They are named by their IDs, never by paths. Thread-safe.
public interface AttachmentController {

  /// The controller with the most privileges that this process can get.
  static AttachmentController forThisProcess() {
    return TrustedDirectory.callerIsRoot()
        ? LocalAttachmentController.SYSTEM
        : new AttachmentHelperClient(HostDaemon.DIRECTORY, LocalAttachmentController.SYSTEM);
  }

  /// The selected attachments that have a device. Needs no privileges and no device I/O.
  ///
  /// @throws IOException if the records or the kernel's state cannot be read
  List<AttachmentStatus> list(Predicate<Attachment> selected) throws IOException;

  /// Freezes an attachment's file system until the result is closed, this process ends, or a minute
  /// has passed. Closing fails unless it has stayed frozen.
  ///
  /// @throws IOException if it cannot be frozen; its cached writes are then flushed if possible
  Closeable freeze(String id) throws IOException;

  /// Makes an attachment's device show the new size of its volume.
  ///
  /// @param fileSystem whether to grow its file system too, if that is mounted writable
  void grow(String id, long sizeBytes, boolean fileSystem) throws IOException;

  /// Discards the free space of an attachment's file system.
  ///
  /// @throws IOException if it is not mounted writable, or the trim fails
  void trim(String id) throws IOException;
}
