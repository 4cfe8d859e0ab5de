package io.lumeo.host.share;

import java.util.List;

/// The record of a [VolumeShare] on this host.
///
/// @param problems why a wanted part does not work
public record ShareStatus(VolumeShare share, List<PartProblem> problems) {
  /// The parts of a share, in the order of their publication.
  public enum Part {
    SNAPSHOTS,
    SMB,
    NFS;

    /// Whether a share asks for this part.
    public boolean isWantedBy(VolumeShare share) {
      return switch (this) {
        case SNAPSHOTS -> share.snapshots() != null;
        case SMB -> share.smb().isOn();
        case NFS -> share.nfs().isOn();
      };
    }
  }

  /// The reason why a part does not work.
  public record PartProblem(Part part, String reason) {

    /// Says so in a clause about the named volume.
    public String describe(String volume) {
      return switch (part) {
        case SNAPSHOTS ->
            "'%s' has no snapshot directory and no Previous Versions: %s".formatted(volume, reason);
        case SMB, NFS -> "the %s share of '%s' does not work: %s".formatted(part, volume, reason);
      };
    }
  }

  public ShareStatus {
    problems = List.copyOf(problems);
  }
}
