package io.lumeo.lvm.report;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.Set;

/// The parsed `dmsetup status` of one device-mapper device: its usage, read without LVM's locks.
public sealed interface DmTargetStatus {

  /// A running thin pool.
  ///
  /// @param transactionId must match LVM's metadata
  /// @param metadataUsedBlocks in units of 4 KiB
  /// @param dataUsedChunks in units of the pool's chunk size
  /// @param metadataSnapshotHeld whether the pool's single metadata snapshot is reserved
  /// @param flags the remaining status tokens
  /// @param layered whether the device is the hidden `-tpool` layer, which LVM adds with its first
  ///   thin volume
  @RecordBuilder
  record ThinPool(
      long transactionId,
      long metadataUsedBlocks,
      long metadataBlocks,
      long dataUsedChunks,
      long dataChunks,
      boolean metadataSnapshotHeld,
      Set<String> flags,
      boolean layered)
      implements DmTargetStatus, DmTargetStatusThinPoolRecordBuilder.With {

    public static final int METADATA_BLOCK_BYTES = 4096;

    public ThinPool asLayered() {
      return withLayered(true);
    }

    public Mode mode() {
      if (flags.contains("out_of_data_space")) {
        return Mode.OUT_OF_DATA_SPACE;
      }
      return flags.contains("ro") ? Mode.READ_ONLY : Mode.WRITE;
    }

    public boolean errorsWhenFull() {
      return flags.contains("error_if_no_space");
    }

    /// Whether its metadata must be checked before they are written again.
    public boolean needsCheck() {
      return flags.contains("needs_check");
    }

    public enum Mode {
      WRITE,
      OUT_OF_DATA_SPACE,
      READ_ONLY
    }
  }

  /// A running thin volume.
  ///
  /// @param mappedBytes the pool space that it maps
  record Thin(long mappedBytes) implements DmTargetStatus {}

  /// A valid classic snapshot.
  ///
  /// @param usedBytes the store usage, including the exception table
  record Snapshot(long usedBytes, long storeBytes, long metadataBytes) implements DmTargetStatus {}

  /// A classic snapshot whose content is lost.
  record InvalidSnapshot(String keyword) implements DmTargetStatus {}

  /// A failed device, with the kernel's status: `Fail` or `Error`.
  record Failed(String keyword) implements DmTargetStatus {}

  /// A device of another kind, or one whose status has a form that is not known.
  record Other(String target, String text) implements DmTargetStatus {}
}
