package io.lumeo.block;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;

/// A file that stays open, so that another program can use it even if someone replaces its name
/// with a link. [TrustedDirectory] creates it.
public final class PinnedFile implements Closeable {
  private final NativeFileHandle handle;

  PinnedFile(NativeFileHandle handle) {
    this.handle = handle;
  }

  /// A path that leads to this file until it is closed, for all processes of this user.
  ///
  /// @throws IOException if `/proc` is not mounted
  public Path path() throws IOException {
    var own = handle.procPath();
    return own.resolveSibling("").toRealPath().resolve(own.getFileName());
  }

  @Override
  public void close() throws IOException {
    handle.close();
  }
}
