package io.lumeo.thin.volume;

import io.lumeo.thin.ThinDeviceId;
import java.util.List;

/// The volumes that were created, changed or deleted after a revision.
///
/// @param revision the one that these changes lead to; valid until the pool is closed
/// @param isComplete whether `current` lists all volumes, because the revision is not remembered
/// @param current the created and changed volumes
/// @param deleted may include devices that were created after the revision
public record VolumeChanges(
    long revision, boolean isComplete, List<ThinVolume> current, List<ThinDeviceId> deleted) {
  /// A revision for which all volumes are listed.
  public static final long NO_REVISION = -1;
}
