package io.lumeo.configuration;

import io.lumeo.alerts.AlertSettings;
import io.lumeo.alerts.channel.NotificationChannel;
import io.lumeo.block.StorageException;
import io.lumeo.configuration.settings.AlertChannelsConfigSection;
import io.lumeo.configuration.settings.AlertsConfigSection;
import io.lumeo.configuration.settings.AuditSettings;
import io.lumeo.configuration.settings.BackupSettings;
import io.lumeo.configuration.settings.GrowthSettings;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.configuration.settings.MetricsSettings;
import io.lumeo.configuration.settings.MonitorSettings;
import io.lumeo.configuration.settings.OverProvisioningSettings;
import io.lumeo.configuration.settings.PolicySettings;
import io.lumeo.configuration.settings.ReportSettings;
import io.lumeo.configuration.settings.RepositorySettings;
import io.lumeo.configuration.settings.ScrubSettings;
import io.lumeo.configuration.settings.SenderSettings;
import io.lumeo.configuration.settings.ServerSettings;
import io.lumeo.configuration.settings.SnapshotCopySettings;
import io.lumeo.configuration.settings.StateDatabaseSettings;
import io.lumeo.configuration.settings.TrashSettings;
import io.lumeo.configuration.settings.TrimSettings;
import io.lumeo.configuration.syntax.ConfigErrorText;
import io.lumeo.configuration.syntax.ConfigScalarTypes;
import io.lumeo.configuration.syntax.ConfigSection;
import io.lumeo.configuration.syntax.ConfigValues;
import io.lumeo.state.StateDatabaseLocation;
import io.lumeo.state.StateDatabaseLocation.PostgresDatabase;
import io.lumeo.state.StateDatabaseLocation.SqliteFile;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// A validated configuration: all references resolve, and nothing conflicts.
///
/// @param state the directory of the state file, locks, reports and backups of group metadata
/// @param database what is used instead of the state file
/// @param growth the rules; the first that matches an object applies
/// @param file the main file, absolute; empty if it was not read from one
@RecordBuilder
public record Configuration(
    Path state,
    Optional<StateDatabaseSettings> database,
    AuditSettings audit,
    List<HostSettings> hosts,
    List<RepositorySettings> repositories,
    List<PolicySettings> policies,
    List<SenderSettings> senders,
    TrashSettings trash,
    ScrubSettings scrub,
    List<GrowthSettings> growth,
    OverProvisioningSettings overProvisioning,
    List<TrimSettings> trim,
    MonitorSettings monitors,
    AlertSettings alerts,
    List<NotificationChannel> channels,
    List<ReportSettings> reports,
    MetricsSettings metrics,
    ServerSettings server,
    Optional<Path> file)
    implements ConfigurationRecordBuilder.With {
  public static final ConfigSection<Configuration> SECTION =
      ConfigSection.of(
              Configuration.class, "configuration", "Configuration of the Lumeo agent and server")
          .withDefault("state", ConfigScalarTypes.PATH, "/var/lib/lumeo", "the state directory")
          .optional(
              "database",
              StateDatabaseSettings.ADDRESS,
              "a PostgreSQL database to use instead of the SQLite file in the state"
                  + " directory; takes effect after a restart")
          .secret(
              "databasePassword",
              ConfigScalarTypes.SECRET,
              "the database password (default: from PGPASSFILE or ~/.pgpass)",
              "a file containing the database password")
          .section("audit", AuditSettings.SECTION, "in /var/log/lumeo", "audit log settings")
          .list("hosts", HostSettings.SHAPE, "the storage systems to manage")
          .list("repositories", RepositorySettings.SECTION, "named backup repositories")
          .list("policies", PolicySettings.SECTION, "snapshot policies")
          .list(
              "senders", SenderSettings.SECTION, "machines that may add copies of their snapshots")
          .section(
              "trash",
              TrashSettings.SECTION,
              "1d for thin snapshots, 10m for classic snapshots",
              "how long expired snapshots stay in the trash")
          .section(
              "scrub",
              ScrubSettings.SECTION,
              "weekly, at 100MiB per second",
              "scrubs of Lumeo pools, and of other pools that have backups")
          .list(
              "growth",
              GrowthSettings.SECTION,
              "auto-extend rules; the first matching rule applies")
          .section(
              "overProvisioning",
              OverProvisioningSettings.SECTION,
              "warn above 200%",
              "over-provisioning limits of thin pools")
          .list(
              "trim",
              TrimSettings.SECTION,
              "scheduled trims, which return freed blocks to their pools")
          .section(
              "monitors",
              MonitorSettings.SECTION,
              "see the section",
              "poll intervals and performance thresholds")
          .section(
              "alerts",
              AlertsConfigSection.SECTION,
              "see the section",
              "alert rules, routing and silences")
          .list("channels", AlertChannelsConfigSection.SHAPE, "notification channels")
          .list("reports", ReportSettings.SECTION, "scheduled reports")
          .section("metrics", MetricsSettings.SECTION, "none", "the Prometheus metrics endpoint")
          .section(
              "server",
              ServerSettings.SECTION,
              "listen on 127.0.0.1:9000 and serve no pool",
              "settings of the API and console server")
          .computed("database", StateDatabaseSettings::of)
          .computed("policies", Configuration::policiesOf)
          .computed("file", _ -> Optional.empty())
          .withCheck(StateDatabaseSettings::check);

  /// Returns a copy that records its main file.
  public Configuration withFile(Path main) {
    return withFile(Optional.of(main.toAbsolutePath().normalize()));
  }

  /// Returns the options that make a command use this configuration. Without them, a system's name
  /// would be treated as an SSH host or as local LVM.
  public List<String> commandOptions() {
    return file.filter(main -> !main.equals(ConfigurationDirectory.DEFAULT_FILE))
        .map(main -> List.of("--config", main.toString()))
        .orElse(List.of());
  }

  /// The defaults, without hosts, for a system that no file covers.
  ///
  /// @param state the directory of the state file and of the audit record
  public static Configuration defaults(Path state) {
    var defaults = SECTION.defaults();
    var audit = defaults.audit.withFile(state.resolve("audit.jsonl"));
    return defaults.with().state(state).audit(audit).metrics(new MetricsSettings(0)).build();
  }

  /// All owners of snapshots: the policies, and the derived policies of their copies and of the
  /// senders.
  public List<PolicySettings> policiesAndCopies() {
    return withDerivedPolicies(_ -> true);
  }

  /// The sender with this name.
  public Optional<SenderSettings> sender(String name) {
    return senders.stream().filter(sender -> sender.name().equals(name)).findFirst();
  }

  /// The named repositories, followed by those that only a policy defines. Two policies may use one
  /// name for different addresses.
  public List<RepositorySettings> allRepositories() {
    var all = new LinkedHashMap<List<String>, RepositorySettings>();
    Stream.concat(
            repositories.stream(),
            policies.stream()
                .flatMap(policy -> policy.backups().stream())
                .map(BackupSettings::repository))
        .forEach(one -> all.putIfAbsent(List.of(one.name(), one.address()), one));
    return List.copyOf(all.values());
  }

  /// Returns the policy with this id.
  ///
  /// @throws StorageException.NotFound if it does not exist; the message lists the configured ids
  public PolicySettings policy(String id) throws StorageException.NotFound {
    for (var policy : policies) {
      if (policy.id().equals(id)) {
        return policy;
      }
    }
    var ids = policies.stream().map(PolicySettings::id).collect(Collectors.joining(", "));
    throw new StorageException.NotFound(
        "policy '%s' does not exist; configured policies: %s"
            .formatted(ConfigErrorText.sanitize(id), ids.isEmpty() ? "none" : ids));
  }

  /// The ids of [#policiesAndCopies].
  public Set<String> policyIds() {
    return policiesAndCopies().stream()
        .map(PolicySettings::id)
        .collect(Collectors.toUnmodifiableSet());
  }

  /// The policies, and the derived policies of the copies that a host receives.
  public List<PolicySettings> policiesOn(String host) {
    return withDerivedPolicies(copies -> copies.to().equals(host));
  }

  private List<PolicySettings> withDerivedPolicies(Predicate<SnapshotCopySettings> isIncluded) {
    var all = new ArrayList<PolicySettings>();
    for (var policy : policies) {
      all.add(policy);
      policy.copies().stream().filter(isIncluded).map(policy::of).forEach(all::add);
    }
    senders.forEach(sender -> all.add(sender.policy()));
    return List.copyOf(all);
  }

  /// Returns the location of the state database.
  ///
  /// @param secrets reads the database password on demand
  public StateDatabaseLocation stateLocation(SecretReader secrets) {
    var sqlite = state.resolve("state.db");
    return database
        .<StateDatabaseLocation>map(named ->
            new PostgresDatabase(
                named.address(),
                () ->
                    named.password().isPresent()
                        ? Optional.of(secrets.read(named.password().get()).reveal())
                        : Optional.empty(),
                sqlite))
        .orElseGet(() -> new SqliteFile(sqlite));
  }

  /// Copies the global over-provisioning limits and the named repositories into each policy.
  private static List<PolicySettings> policiesOf(ConfigValues values) {
    var limits = values.get("overProvisioning", OverProvisioningSettings.class);
    var repositories = values.list("repositories", RepositorySettings.class);
    return values.list("policies", PolicySettings.class).stream()
        .map(policy ->
            policy.withSharedSettings(
                limits,
                policy.backups().stream().map(backups -> backups.resolve(repositories)).toList()))
        .toList();
  }
}
