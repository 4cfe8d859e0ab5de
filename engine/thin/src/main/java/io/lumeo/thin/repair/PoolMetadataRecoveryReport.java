package io.lumeo.thin.repair;

import java.util.List;
import org.jspecify.annotations.Nullable;

/// The result of a [PoolMetadataRecovery]: the contents of the new metadata and the losses.
///
/// @param candidates the best roots found, the selected one first; empty if no search was needed.
///   After a search the pool may be at an earlier commit
/// @param candidateCount the total number of roots found
/// @param losses sorted by thin id, then by offset
/// @param metadata the path of the new metadata after installation
/// @param kept the path of the old metadata after installation; null if there was none
public record PoolMetadataRecoveryReport(
    int deviceCount,
    long dataBlocksUsed,
    List<RootCandidate> candidates,
    int candidateCount,
    List<DataLoss> losses,
    String metadata,
    @Nullable String kept) {

  public PoolMetadataRecoveryReport {
    candidates = List.copyOf(candidates);
    losses = List.copyOf(losses);
  }

  /// A root of the top-level tree left by some commit.
  ///
  /// @param block its metadata block
  /// @param inSuperblock whether the possibly damaged superblock points to it
  /// @param noted whether the catalog's shutdown record names it and is still valid
  /// @param conflicts the number of inconsistencies with the catalog, with the device details or
  ///   within its trees
  /// @param time the latest snapshot time in its mappings
  /// @param mappedBlocks the readable mappings of all its devices
  /// @param damagedNodes the number of unreadable nodes in its trees
  public record RootCandidate(
      long block,
      boolean inSuperblock,
      boolean noted,
      long conflicts,
      int time,
      int deviceCount,
      long mappedBlocks,
      long damagedNodes) {}

  /// A lost range of a volume.
  ///
  /// @param volume its name; `thin-<id>` if the catalog has none
  /// @param lengthBytes null if the range extends to the end of a volume of unknown size
  public record DataLoss(
      String volume, int thinId, Kind kind, long offsetBytes, @Nullable Long lengthBytes) {
    /// The type of loss.
    public enum Kind {
      /// The range now reads as unwritten; parts of it may never have been written.
      UNMAPPED,
      /// The volume's mapping count differs from the recorded one, and the affected blocks are
      /// unknown.
      UNCERTAIN,
      /// The entire volume is lost.
      GONE
    }
  }
}
