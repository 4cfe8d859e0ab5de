package io.lumeo.host.bridge;

import io.lumeo.nbd.client.LocalNbdExport;
import java.io.IOException;
import java.nio.file.Path;

/// The process of one attachment that shows an NBD export as a file. It caches nothing, resends
/// requests when their server restarts, and outlives the process that started it.
public interface LoopBridge {
  /// The file for the loop device.
  Path file();

  /// Starts it, and returns when [#file] is usable.
  ///
  /// @param canZero whether zeroing a range frees it; otherwise the kernel writes the zeroes
  void start(LocalNbdExport export, boolean canZero) throws IOException;

  /// Whether it has ever been started. False for a caller that is not root.
  boolean wasStarted();

  boolean isRunning() throws IOException;

  /// The export of a bridge that was started.
  LocalNbdExport export() throws IOException;

  /// Whether the export of a running bridge accepted writes at its start.
  boolean isWritable() throws IOException;

  /// Makes its next connection go to this export.
  void redirect(LocalNbdExport export) throws IOException;

  /// Gives [#file] the size of its export, if that is larger.
  void grow() throws IOException;

  /// Kills it, which fails all pending and future requests.
  void kill() throws IOException;

  /// Kills it, and unmounts [#file].
  void stop() throws IOException;
}
