package io.lumeo.configuration.settings;

import io.lumeo.configuration.syntax.Scalars;
import io.lumeo.configuration.syntax.Section;

/// The over-provisioning limits of thin pools.
public record OverProvisioningSettings(int promisedPercent, int freePercent, Action action) {
  public static final Section<OverProvisioningSettings> SECTION =
      Section.of(
              OverProvisioningSettings.class,
              "overProvisioning",
              "How much more thin pools may promise to their volumes than they have")
          .defaulting(
              "promised",
              Scalars.share(100, 9999),
              "200%",
              "what the volumes of a pool may come to, without snapshots, of what it can be extended to")
          .defaulting(
              "free",
              Scalars.share(0, 100),
              "20%",
              "what of a pool must be free, or what a day may take if that is more")
          .defaulting(
              "action",
              Scalars.oneOf(Action.class),
              "warn",
              "what becomes of a thin volume or snapshot for which that is not so");

  /// The action when a limit is exceeded; both are recorded.
  public enum Action {
    /// Create it with a warning.
    WARN,
    /// It is not made.
    REFUSE
  }

  /// The defaults.
  public static OverProvisioningSettings standard() {
    return SECTION.defaults();
  }
}
