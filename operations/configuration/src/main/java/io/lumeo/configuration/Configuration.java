package io.lumeo.configuration;

import io.lumeo.alerts.AlertSettings;
import io.lumeo.alerts.channel.Channel;
import io.lumeo.common.json.Records;
import io.lumeo.configuration.settings.AlertKeys;
import io.lumeo.configuration.settings.AuditSettings;
import io.lumeo.configuration.settings.ChannelKeys;
import io.lumeo.configuration.settings.DatabaseSettings;
import io.lumeo.configuration.settings.GrowthSettings;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.configuration.settings.MetricsSettings;
import io.lumeo.configuration.settings.MonitorSettings;
import io.lumeo.configuration.settings.OverProvisioningSettings;
import io.lumeo.configuration.settings.PolicySettings;
import io.lumeo.configuration.settings.ReportSettings;
import io.lumeo.configuration.settings.ServerSettings;
import io.lumeo.configuration.settings.TrashSettings;
import io.lumeo.configuration.settings.TrimSettings;
import io.lumeo.configuration.syntax.Scalars;
import io.lumeo.configuration.syntax.Section;
import io.lumeo.configuration.syntax.Values;
import io.lumeo.configuration.syntax.Words;
import io.lumeo.state.StateLocation;
import io.lumeo.state.StateLocation.PostgresDatabase;
import io.lumeo.state.StateLocation.SqliteFile;
import io.lumeo.storage.StorageFailure;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// A validated configuration: all references resolve, and nothing conflicts.
///
/// @param state the directory of the state file, locks, reports and backups of group metadata
/// @param database what is used instead of the state file
/// @param growth the rules; the first that matches an object applies
/// @param file the main file, absolute; empty if it was not read from one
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
    List<Channel> channels,
    List<ReportSettings> reports,
    MetricsSettings metrics,
    ServerSettings server,
    Optional<Path> file) {
  /// The main file where none is named.
  public static final Path USUAL_FILE = Path.of("/etc/lumeo/lumeo.yaml");

  public static final Section<Configuration> SECTION =
      Section.of(Configuration.class, "configuration", "What lumeo's agent and server are told")
          .defaulting(
              "state", Scalars.PATH, "/var/lib/lumeo", "the directory that operations remember in")
          .optional(
              "database",
              DatabaseSettings.ADDRESS,
              "a database of PostgreSQL to remember in, in place of the SQLite file in the directory; from the next start on")
          .secret(
              "databasePassword",
              Scalars.SECRET,
              "its password (default: that of PGPASSFILE or ~/.pgpass)",
              "a file with its password")
          .section(
              "audit",
              AuditSettings.SECTION,
              "in /var/log/lumeo",
              "where what was done is recorded")
          .list("hosts", HostSettings.SHAPE, "the storage to be looked after")
          .list("policies", PolicySettings.SECTION, "snapshots, by schedules")
          .section(
              "trash",
              TrashSettings.SECTION,
              "thin ones 1d, classic ones 10m",
              "how long what a policy no longer keeps can be taken back")
          .list(
              "growth",
              GrowthSettings.SECTION,
              "what grows before it is full; the first rule that matches holds")
          .section(
              "overProvisioning",
              OverProvisioningSettings.SECTION,
              "twice as much, and told of beyond",
              "how much more thin pools may promise than they have")
          .list("trim", TrimSettings.SECTION, "when freed blocks return to their pools")
          .section(
              "monitors", MonitorSettings.SECTION, "see there", "how closely things are watched")
          .section(
              "alerts",
              AlertKeys.SECTION,
              "see there",
              "what is worth telling, to whom, and when not")
          .list("channels", ChannelKeys.SHAPE, "ways to tell somebody")
          .list("reports", ReportSettings.SECTION, "reports, by schedules")
          .section(
              "metrics",
              MetricsSettings.SECTION,
              "port 9846",
              "where Prometheus fetches what is measured")
          .section(
              "server",
              ServerSettings.SECTION,
              "at 127.0.0.1:9000, without a pool of its own",
              "what the server serves, and where")
          .computed("database", DatabaseSettings::of)
          .computed("policies", Configuration::policiesOf)
          .computed("file", _ -> Optional.empty())
          .checked(DatabaseSettings::check);

  /// The same, as read from this main file.
  public Configuration readFrom(Path main) {
    return Records.with(this, "file", Optional.of(main.toAbsolutePath().normalize()));
  }

  /// The options by which a command that is pasted into any shell finds this configuration. Without
  /// them the name of one of its systems would mean an ssh host, or this machine's LVM.
  public List<String> commandOptions() {
    return file.filter(main -> !main.equals(USUAL_FILE))
        .map(main -> List.of("--config", main.toString()))
        .orElse(List.of());
  }

  /// The defaults, without hosts, for a system that no file covers.
  ///
  /// @param state the directory of the state file and of the audit record
  public static Configuration standard(Path state) {
    var defaults = SECTION.defaults();
    var audit = Records.with(defaults.audit, "file", state.resolve("audit.jsonl"));
    return Records.with(
        defaults, Map.of("state", state, "audit", audit, "metrics", new MetricsSettings(0)));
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

  /// The state's location: a file in the state directory, or the configured database.
  ///
  /// @param secrets reads the password of that, whenever it is needed
  public StateLocation statePlace(Secrets secrets) {
    var sqlite = state.resolve("state.db");
    return database
        .<StateLocation>map(named ->
            new PostgresDatabase(
                named.address(),
                () ->
                    named.password().isPresent()
                        ? Optional.of(secrets.read(named.password().get()).reveal())
                        : Optional.empty(),
                sqlite))
        .orElseGet(() -> new SqliteFile(sqlite));
  }

  /// Each policy carries the limits that hold for all pools.
  private static List<PolicySettings> policiesOf(Values values) {
    var limits = values.get("overProvisioning", OverProvisioningSettings.class);
    return values.list("policies", PolicySettings.class).stream()
        .map(policy -> Records.with(policy, "overProvisioning", limits))
        .toList();
  }
}
