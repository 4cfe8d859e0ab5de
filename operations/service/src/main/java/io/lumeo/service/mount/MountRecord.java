package io.lumeo.service.mount;

import org.jspecify.annotations.Nullable;

/// A mount by `lumeo volume mount`. It is saved to [MountRecordStore] before the first step, so
/// that a partial mount can be undone.
///
/// @param volume the stored name, or `VOLUME@SNAPSHOT` if there are no credentials to resolve it
/// @param snapshot `VOLUME@SNAPSHOT`; null for a volume, or if it is unknown
/// @param attachment the name of its [DeviceAttacher] attachment
public record MountRecord(
    String volume,
    @Nullable String snapshot,
    String mountPoint,
    boolean readOnly,
    String attachment) {

  /// The name for messages: `VOLUME@SNAPSHOT` instead of an alias.
  public String displayName() {
    return displayName(volume, snapshot);
  }

  static String displayName(String volume, @Nullable String snapshot) {
    return snapshot == null || snapshot.endsWith("@" + volume) ? volume : snapshot;
  }
}
