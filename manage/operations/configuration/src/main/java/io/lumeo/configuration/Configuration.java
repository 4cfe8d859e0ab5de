package io.lumeo.configuration;

import io.lumeo.state.StateLocation;
import io.lumeo.state.StateLocation.PostgresDatabase;
import io.lumeo.state.StateLocation.SqliteFile;
import io.lumeo.storage.StorageFailure;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// A validated configuration: all references resolve, and nothing conflicts.
///
/// @param state the folder of the state file, locks, reports and backups of group metadata
/// @param database what is used instead of the state file
/// @param growth the rules; the first that matches an object applies
public record Configuration(
    Path state,
    Optional<DatabaseSettings> database,
    AuditSettings audit,
    List<HostSettings> hosts,
    List<PolicySettings> policies,
    TrashSettings trash,
    List<GrowthSettings> growth,
    OverProvisioningSettings overProvisioning,
    List<TrimSettings> trim,
    MonitorSettings monitors,
    AlertSettings alerts,
    List<ChannelSettings> channels,
    List<ReportSettings> reports,
    MetricsSettings metrics,
    ServerSettings server) {

  /// The defaults, without hosts, for a system that no file covers.
  ///
  /// @param state the folder of the state file and of the audit record
  public static Configuration standard(Path state) {
    return new Configuration(
        state,
        Optional.empty(),
        ConfigurationKeys.standardAudit(state),
        List.of(),
        List.of(),
        TrashSettings.standard(),
        List.of(),
        OverProvisioningSettings.standard(),
        List.of(),
        MonitorKeys.STANDARD,
        AlertKeys.STANDARD,
        List.of(),
        List.of(),
        new MetricsSettings(0),
        ServerKeys.STANDARD);
  }

  /// All owners of snapshots: the policies, and the derived policies of their copies.
  public List<PolicySettings> policiesAndCopies() {
    return policies.stream()
        .flatMap(
            policy -> Stream.concat(Stream.of(policy), policy.copies().stream().map(policy::of)))
        .toList();
  }

  /// The policy with an id.
  ///
  /// @throws StorageFailure.NotFound with the ids there are
  public PolicySettings policy(String id) throws StorageFailure.NotFound {
    for (var policy : policies) {
      if (policy.id().equals(id)) {
        return policy;
      }
    }
    var ids = policies.stream().map(PolicySettings::id).collect(Collectors.joining(", "));
    throw new StorageFailure.NotFound(
        "there is no policy '%s'; the configuration has %s"
            .formatted(Words.shown(id), ids.isEmpty() ? "none" : ids));
  }

  /// The ids of [#policiesAndCopies].
  public Set<String> policyIds() {
    return policiesAndCopies().stream()
        .map(PolicySettings::id)
        .collect(Collectors.toUnmodifiableSet());
  }

  /// The policies, and the derived policies of the copies that a host receives.
  public List<PolicySettings> policiesOn(String host) {
    return policies.stream()
        .flatMap(policy ->
            Stream.concat(
                Stream.of(policy),
                policy.copies().stream()
                    .filter(copies -> copies.to().equals(host))
                    .map(policy::of)))
        .toList();
  }

  /// The state's location: a file in the state folder, or the configured database.
  ///
  /// @param secrets reads the password of that, whenever it is needed
  public StateLocation statePlace(Secrets secrets) {
    var file = state.resolve("state.db");
    return database
        .<StateLocation>map(named ->
            new PostgresDatabase(
                named.address(),
                () ->
                    named.password().isPresent()
                        ? Optional.of(secrets.read(named.password().get()).reveal())
                        : Optional.empty(),
                file))
        .orElseGet(() -> new SqliteFile(file));
  }
}
