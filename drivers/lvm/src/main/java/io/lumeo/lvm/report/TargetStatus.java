package io.lumeo.lvm.report;

import java.util.Set;

/// The parsed `dmsetup status` of one device-mapper device: its usage, read without LVM's locks.
public sealed interface TargetStatus {

  /// A thin pool that works.
  ///
  /// @param transactionId must be what LVM's metadata say
  /// @param metadataUsedBlocks of 4 KiB
  /// @param dataUsedChunks of the pool's chunk size
  /// @param metadataSnapshotHeld whether a metadata snapshot is reserved: only one can be
  /// @param flags the words after its figures
  /// @param layered whether its device is the hidden `-tpool` one, which LVM sets up with the first
  ///   thin volume of its own
  record ThinPool(
      long transactionId,
      long metadataUsedBlocks,
      long metadataBlocks,
      long dataUsedChunks,
      long dataChunks,
      boolean metadataSnapshotHeld,
      Set<String> flags,
      boolean layered)
      implements TargetStatus {

    public static final int METADATA_BLOCK_BYTES = 4096;

    public ThinPool asLayered() {
      return new ThinPool(
          transactionId,
          metadataUsedBlocks,
          metadataBlocks,
          dataUsedChunks,
          dataChunks,
          metadataSnapshotHeld,
          flags,
          true);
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

  /// A thin volume that works.
  ///
  /// @param mappedBytes what it has of its pool
  record Thin(long mappedBytes) implements TargetStatus {}

  /// A classic snapshot that works.
  ///
  /// @param usedBytes of its store, exception table included
  record Snapshot(long usedBytes, long storeBytes, long metadataBytes) implements TargetStatus {}

  /// A classic snapshot whose content is lost.
  record InvalidSnapshot(String word) implements TargetStatus {}

  /// A device that the kernel has given up, with its word for it: `Fail` or `Error`.
  record Failed(String word) implements TargetStatus {}

  /// A device of another kind, or one whose status has a form that is not known.
  record Other(String target, String text) implements TargetStatus {}
}
