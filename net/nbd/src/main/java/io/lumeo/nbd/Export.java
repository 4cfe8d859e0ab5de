package io.lumeo.nbd;

import io.lumeo.block.BlockDevice;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A device as one connection sees it.
public interface Export extends Closeable {
  /// What it is called, also when a client asked for the default export.
  String name();

  /// What is served.
  BlockDevice device();

  /// Whether writes are refused; a device that is read-only is refused them anyway.
  default boolean readOnly() {
    return device().isReadOnly();
  }

  /// A line for people; may be empty.
  default String description() {
    return "";
  }

  /// What it can tell of its bytes besides `base:allocation` and `lumeo:space`, by the name of the
  /// context, such as `lumeo:since:monday`; null if it knows none of that name.
  default @Nullable MetadataContext context(String name) throws IOException {
    return null;
  }

  /// How the names of such contexts begin, each up to a colon.
  default List<String> contexts() {
    return List.of();
  }

  /// Releases this connection's hold. The device is closed only if nothing else needs it.
  @Override
  void close() throws IOException;
}
