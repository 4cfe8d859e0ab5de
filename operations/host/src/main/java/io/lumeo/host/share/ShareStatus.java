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
  public record PartProblem(Part part, String reason) {}

  public ShareStatus {
    problems = List.copyOf(problems);
  }
}
