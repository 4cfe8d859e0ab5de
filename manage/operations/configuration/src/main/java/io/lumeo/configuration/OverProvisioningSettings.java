package io.lumeo.configuration;

/// The over-provisioning limits of thin pools.
///
/// @param promisedPercent the limit of a pool's volume sizes without snapshots, relative to the
///   size it can be extended to
/// @param freePercent what of a pool is free when another volume or snapshot is made in it
/// @param action what becomes of one for which that is not so
public record OverProvisioningSettings(int promisedPercent, int freePercent, Action action) {

  /// The action when a limit is exceeded; both are recorded.
  public enum Action {
    /// Create it with a warning.
    WARN,
    /// It is not made.
    REFUSE
  }

  /// The defaults.
  public static OverProvisioningSettings standard() {
    return new OverProvisioningSettings(200, 20, Action.WARN);
  }
}
