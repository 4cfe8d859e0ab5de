package io.lumeo.nbd;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.IoLimits;
import io.lumeo.block.holder.VolumeHolders;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// One connection's handle to an exported block device.
public interface NbdExport extends Closeable {
  /// The export's real name, even if the client requested the default export.
  String name();

  /// The exported device.
  BlockDevice device();

  /// Whether writes are rejected. A read-only device rejects them regardless.
  default boolean readOnly() {
    return device().isReadOnly();
  }

  /// A one-line description; may be empty.
  default String description() {
    return "";
  }

  /// The current limits. It is called for every request, and must not block.
  default IoLimits ioLimits() {
    return IoLimits.NONE;
  }

  /// Returns a metadata context other than `base:allocation` and `lumeo:space`, such as
  /// `lumeo:since:monday`; null if the name is unknown.
  default @Nullable NbdMetadataContext context(String name) throws IOException {
    return null;
  }

  /// Returns the name prefixes of the additional contexts, each ending in a colon.
  default List<String> contexts() {
    return List.of();
  }

  /// The volume's holders as this server last saw them. It is called for every request, and must
  /// not block.
  default VolumeHolders holders() {
    return VolumeHolders.NONE;
  }

  /// Waits until [#holders] reflects every forced detach that has returned, if this server has the
  /// lease. It is called for every change, and blocks only while the lease may have expired.
  ///
  /// @throws IOException if the lease is lost
  default void confirmHolders() throws IOException {}

  /// Makes this the only server that can write the volume, until another asks.
  ///
  /// @throws IOException if another server keeps the lease
  default void acquireLease() throws IOException {}

  /// Acquires the lease, and does not hand it over until the result is run. If it is lost, no
  /// further change succeeds.
  ///
  /// @throws IOException if another server keeps it
  default Runnable keepLease() throws IOException {
    return () -> {};
  }

  /// Whether this server lacks the lease, even if a client wanted to keep it. Does not block.
  default boolean hasLostLease() {
    return false;
  }

  /// Prepares the export for a client that may reconnect after a crash, and does not repeat its
  /// completed writes.
  default void expectReconnects() throws IOException {}

  /// Makes this connection's writes fail instead of waiting for space, now and later.
  default void stopWaitingForSpace() {}

  /// Whether only a flush makes completed writes survive when the storage's processes are killed.
  default boolean needsFlushToSurviveKills() {
    return false;
  }

  /// Whether clients may have to encrypt what they write. A volume that [has no key
  /// yet][io.lumeo.block.KeylessVolumeGuard] then takes no data. It is called before a connection's
  /// first write.
  default boolean mayBeEncrypted() throws IOException {
    return false;
  }

  /// Whether a migration has replaced the volume with one elsewhere.
  default boolean hasDeparted() throws IOException {
    return false;
  }

  /// Tells the volume from all others, also from one that was recovered from a backup with its
  /// UUID. It is the same after a restart.
  default String identity() {
    return uuid().orElse(name());
  }

  /// Releases this connection's hold. The device is closed only if nothing else needs it.
  @Override
  void close() throws IOException;

  /// The UUID of the volume, if it has one. It identifies the export in statistics and I/O limits.
  default Optional<String> uuid() {
    return Optional.empty();
  }
}
