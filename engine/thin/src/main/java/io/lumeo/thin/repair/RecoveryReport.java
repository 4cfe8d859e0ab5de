package io.lumeo.thin.repair;

import java.util.List;
import org.jspecify.annotations.Nullable;

/// What the new metadata of a [Recovery] holds, and what it lacks.
///
/// @param candidates the best roots that were found, the one that was taken first; empty if there
///   was no need to search. Otherwise the pool may be as it was at an earlier commit
/// @param candidateCount how many roots were found, listed or not
/// @param losses by thin id, then by offset
/// @param metadata the path of the new metadata, once it is installed
/// @param kept the path of the old metadata then; null if there was none
public record RecoveryReport(
    int deviceCount,
    long dataBlocksUsed,
    List<Candidate> candidates,
    int candidateCount,
    List<Loss> losses,
    String metadata,
    @Nullable String kept) {

  public RecoveryReport {
    candidates = List.copyOf(candidates);
    losses = List.copyOf(losses);
  }

  /// A root of the top-level tree that some commit has left.
  ///
  /// @param block its metadata block
  /// @param inSuperblock whether what is left of the superblock points to it
  /// @param noted whether the catalog noted it when the pool was last closed, and nothing shows a
  ///   change since
  /// @param conflicts how often it contradicts the catalog, the device details or itself
  /// @param time the latest tick of the snapshot clock in its mappings
  /// @param mappedBlocks of all its devices together, as far as they can be read
  /// @param damagedNodes how many places in its trees cannot be read
  public record Candidate(
      long block,
      boolean inSuperblock,
      boolean noted,
      long conflicts,
      int time,
      int deviceCount,
      long mappedBlocks,
      long damagedNodes) {}

  /// Something that a volume has lost.
  ///
  /// @param volume its name; `thin-<id>` if the catalog has none
  /// @param lengthBytes null for up to the end of a volume whose size is not known
  public record Loss(
      String volume, int thinId, Kind kind, long offsetBytes, @Nullable Long lengthBytes) {
    /// What became of the range.
    public enum Kind {
      /// It reads as if it had never been written; parts of it may never have been.
      UNMAPPED,
      /// The volume maps more or fewer blocks than were recorded, and nothing tells which.
      UNCERTAIN,
      /// The volume is not there any more.
      GONE
    }
  }
}
