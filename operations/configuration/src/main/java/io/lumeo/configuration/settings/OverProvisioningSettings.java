package io.lumeo.configuration.settings;

import io.lumeo.configuration.syntax.ConfigScalarTypes;
import io.lumeo.configuration.syntax.ConfigSection;

/// The over-provisioning limits of thin pools.
public record OverProvisioningSettings(int provisionedPercent, int freePercent, Action action) {
  public static final ConfigSection<OverProvisioningSettings> SECTION =
      ConfigSection.of(
              OverProvisioningSettings.class,
              "overProvisioning",
              "Over-provisioning limits of thin pools")
          .withDefault(
              "provisioned",
              ConfigScalarTypes.percentage(100, 9999),
              "200%",
              "the maximum total size of a pool's volumes, as a percentage of the pool's"
                  + " largest possible size; snapshots are not counted")
          .withDefault(
              "free",
              ConfigScalarTypes.percentage(0, 100),
              "20%",
              "the minimum free space of a pool; raised automatically to cover one day of"
                  + " forecast growth")
          .withDefault(
              "action",
              ConfigScalarTypes.oneOf(Action.class),
              "warn",
              "the action when a new thin volume or snapshot would violate a limit");

  /// The action when a limit is exceeded; both are recorded.
  public enum Action {
    /// Create it with a warning.
    WARN,
    /// Reject the creation.
    REFUSE
  }

  /// The defaults.
  public static OverProvisioningSettings defaults() {
    return SECTION.defaults();
  }
}
