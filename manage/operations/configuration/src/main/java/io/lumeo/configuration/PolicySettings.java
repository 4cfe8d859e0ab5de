package io.lumeo.configuration;

import io.lumeo.policies.MinimumFree;
import java.util.List;
import java.util.Optional;

/// The settings of a snapshot policy: its volumes, schedule and retention.
///
/// @param id what its snapshots belong to: another id is another policy, whose snapshots these are
///   not
/// @param volumes what any of these selects
/// @param except what is not meant after all
/// @param together whether the volumes of a run are one group: all of them or none
/// @param overProvisioning the limits for a thin snapshot if the policy has no minimum of its own
/// @param copies where else the snapshots are to be
/// @param ping a dead man's switch URL, called at each run
public record PolicySettings(
    String id,
    String title,
    boolean enabled,
    List<Selector> volumes,
    List<Selector> except,
    boolean together,
    TimetableSettings timetable,
    RetentionSettings retention,
    SnapshotSettings snapshot,
    Optional<MinimumFree> minimumFree,
    OverProvisioningSettings overProvisioning,
    List<Hook> before,
    List<Hook> after,
    Optional<VerificationSettings> verification,
    List<CopySettings> copies,
    Optional<SecretSource> ping) {

  /// The same by the limits that hold for all pools.
  PolicySettings within(OverProvisioningSettings limits) {
    return new PolicySettings(
        id,
        title,
        enabled,
        volumes,
        except,
        together,
        timetable,
        retention,
        snapshot,
        minimumFree,
        limits,
        before,
        after,
        verification,
        copies,
        ping);
  }

  /// The derived policy of the copies on their host: it selects and creates nothing, but has its
  /// own retention and verification.
  public PolicySettings of(CopySettings elsewhere) {
    return new PolicySettings(
        elsewhere.id(),
        "", // its id says whose they are
        enabled,
        List.of(),
        List.of(),
        false,
        timetable,
        elsewhere.retention(),
        snapshot,
        Optional.empty(),
        overProvisioning,
        List.of(),
        List.of(),
        elsewhere.verification(),
        List.of(),
        Optional.empty());
  }
}
