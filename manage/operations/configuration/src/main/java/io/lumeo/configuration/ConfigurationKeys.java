package io.lumeo.configuration;

import io.lumeo.state.PostgresAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// The top-level keys of the configuration.
final class ConfigurationKeys {
  private static final Scalar<PostgresAddress> DATABASE_ADDRESS =
      Scalar.text(
              "an address such as postgresql://lumeo@db.example.com/lumeo",
              Map.of(
                  "pattern",
                  "^postgresql://([^:/@?#\\s]+@)?(\\[[0-9A-Fa-f:.]+\\]|[A-Za-z0-9.-]+)(:[0-9]{1,5})?"
                      + "/[^/?#\\s]+(\\?[^#\\s]+)?$"),
              ConfigurationKeys::databaseAddress)
          .asConfidential(); // people write passwords there

  private static final Key<Path> STATE =
      Key.defaulting(
          "state",
          Scalars.PATH,
          Path.of("/var/lib/lumeo"),
          "/var/lib/lumeo",
          "the folder that operations remember in");

  private static final Key<PostgresAddress> DATABASE =
      Key.optional(
          "database",
          DATABASE_ADDRESS,
          "a database of PostgreSQL to remember in, in place of the SQLite file in the folder; from"
              + " the next start on");
  private static final Key<SecretSource> DATABASE_PASSWORD =
      Key.optional(
          "databasePassword",
          Scalars.SECRET,
          "its password (default: that of PGPASSFILE or ~/.pgpass)");
  private static final Key<SecretSource> DATABASE_PASSWORD_FILE =
      Key.optional("databasePasswordFile", Scalars.SECRET_FILE, "a file with its password");

  private static final Key<Path> AUDIT_FILE =
      Key.defaulting(
          "file",
          Scalars.PATH,
          Path.of("/var/log/lumeo/audit.jsonl"),
          "/var/log/lumeo/audit.jsonl",
          "the record");
  private static final Key<Path> ANCHOR =
      Key.optional(
          "anchor",
          Scalars.PATH,
          "a second file that is told where the record ends, best on other storage");
  private static final Key<Long> ROTATE_AT =
      Key.defaulting(
          "rotateAt",
          Scalars.SIZE.meaning((bytes, yaml, path, reading) -> {
            if (bytes < 1 << 20) {
              throw new WrongValue("is less than 1MiB");
            }
          }),
          64L << 20,
          "64MiB",
          "when the record goes on in a new file");
  private static final Key<Duration> INDEXED =
      Key.defaulting(
          "indexed",
          Scalars.duration(Duration.ofDays(1), Duration.ofDays(3650)),
          Duration.ofDays(400),
          "400d",
          "how long records are found at once; older ones are looked for in the files");
  private static final Key<AuditSettings> AUDIT =
      Key.defaulting(
          "audit",
          Section.of(
              "audit",
              "Where what was done is recorded",
              List.of(AUDIT_FILE, ANCHOR, ROTATE_AT, INDEXED),
              values ->
                  new AuditSettings(
                      values.get(AUDIT_FILE),
                      values.find(ANCHOR),
                      values.get(ROTATE_AT),
                      values.get(INDEXED))),
          standardAudit(Path.of("/var/log/lumeo")),
          "in /var/log/lumeo",
          "where what was done is recorded");

  private static final Key<List<HostSettings>> HOSTS =
      list("hosts", HostKeys.SHAPE, "the storage to be looked after");
  private static final Key<List<PolicySettings>> POLICIES =
      list("policies", PolicyKeys.SHAPE, "snapshots, by schedules");
  private static final Key<List<GrowthSettings>> GROWTH =
      list(
          "growth",
          GrowthKeys.SHAPE,
          "what grows before it is full; the first rule that matches holds");
  private static final Key<Integer> PROMISED =
      Key.defaulting(
          "promised",
          Scalars.share(100, 9999),
          OverProvisioningSettings.standard().promisedPercent(),
          "200%",
          "what the volumes of a pool may come to, without snapshots, of what it can be extended"
              + " to");
  private static final Key<Integer> FREE =
      Key.defaulting(
          "free",
          Scalars.PERCENT,
          OverProvisioningSettings.standard().freePercent(),
          "20%",
          "what of a pool must be free, or what a day may take if that is more");
  private static final Key<OverProvisioningSettings.Action> ACTION =
      Key.defaulting(
          "action",
          Scalars.oneOf(OverProvisioningSettings.Action.class),
          OverProvisioningSettings.standard().action(),
          "warn",
          "what becomes of a thin volume or snapshot for which that is not so");
  private static final Key<OverProvisioningSettings> OVER_PROVISIONING =
      Key.defaulting(
          "overProvisioning",
          Section.of(
              "overProvisioning",
              "How much more thin pools may promise to their volumes than they have",
              List.of(PROMISED, FREE, ACTION),
              values ->
                  new OverProvisioningSettings(
                      values.get(PROMISED), values.get(FREE), values.get(ACTION))),
          OverProvisioningSettings.standard(),
          "twice as much, and told of beyond",
          "how much more thin pools may promise than they have");
  private static final Key<List<TrimSettings>> TRIM =
      list("trim", TrimKeys.SHAPE, "when freed blocks return to their pools");

  private static final Scalar<Duration> IN_THE_TRASH =
      Scalars.duration(Duration.ZERO, Duration.ofDays(365));
  private static final Key<Duration> THIN_TRASH =
      Key.defaulting(
          "thin", IN_THE_TRASH, TrashSettings.standard().thin(), "1d", "of a thin snapshot");
  private static final Key<Duration> CLASSIC_TRASH =
      Key.defaulting(
          "classic",
          IN_THE_TRASH,
          TrashSettings.standard().classic(),
          "10m",
          "of a classic one, which costs every write to its origin until it is gone");
  private static final Key<TrashSettings> TRASH =
      Key.defaulting(
          "trash",
          Section.of(
              "trash",
              "How long what a policy no longer keeps can be taken back; 0s for not at all",
              List.of(THIN_TRASH, CLASSIC_TRASH),
              values -> new TrashSettings(values.get(THIN_TRASH), values.get(CLASSIC_TRASH))),
          TrashSettings.standard(),
          "thin ones 1d, classic ones 10m",
          "how long what a policy no longer keeps can be taken back");

  private static final Key<MonitorSettings> MONITORS =
      Key.defaulting(
          "monitors",
          MonitorKeys.SHAPE,
          MonitorKeys.STANDARD,
          "see there",
          "how closely things are watched");
  private static final Key<AlertSettings> ALERTS =
      Key.defaulting(
          "alerts",
          AlertKeys.SHAPE,
          AlertKeys.STANDARD,
          "see there",
          "what is worth telling, to whom, and when not");
  private static final Key<List<ChannelSettings>> CHANNELS =
      list("channels", ChannelKeys.SHAPE, "ways to tell somebody");
  private static final Key<List<ReportSettings>> REPORTS =
      list("reports", ReportKeys.SHAPE, "reports, by schedules");

  private static final Key<Integer> METRICS_PORT =
      Key.defaulting(
          "port",
          Scalars.whole(0, 65_535),
          9846,
          "9846",
          "the port on the loopback address; 0 for none");
  private static final Key<MetricsSettings> METRICS =
      Key.defaulting(
          "metrics",
          Section.of(
              "metrics",
              "Where Prometheus fetches what is measured",
              List.of(METRICS_PORT),
              values -> new MetricsSettings(values.get(METRICS_PORT))),
          new MetricsSettings(9846),
          "port 9846",
          "where Prometheus fetches what is measured");

  private static final Key<ServerSettings> SERVER =
      Key.defaulting(
          "server",
          ServerKeys.SHAPE,
          ServerKeys.STANDARD,
          "at 127.0.0.1:9000, without a pool of its own",
          "what 'lumeo serve' serves, and where");

  static final Section<Configuration> SHAPE =
      Section.of(
              "configuration",
              "What lumeo's agent and server are told",
              List.of(
                  STATE,
                  DATABASE,
                  DATABASE_PASSWORD,
                  DATABASE_PASSWORD_FILE,
                  AUDIT,
                  HOSTS,
                  POLICIES,
                  TRASH,
                  GROWTH,
                  OVER_PROVISIONING,
                  TRIM,
                  MONITORS,
                  ALERTS,
                  CHANNELS,
                  REPORTS,
                  METRICS,
                  SERVER),
              values ->
                  new Configuration(
                      values.get(STATE),
                      database(values),
                      values.get(AUDIT),
                      values.get(HOSTS),
                      values.get(POLICIES).stream()
                          .map(policy -> policy.within(values.get(OVER_PROVISIONING)))
                          .toList(),
                      values.get(TRASH),
                      values.get(GROWTH),
                      values.get(OVER_PROVISIONING),
                      values.get(TRIM),
                      values.get(MONITORS),
                      values.get(ALERTS),
                      values.get(CHANNELS),
                      values.get(REPORTS),
                      values.get(METRICS),
                      values.get(SERVER)))
          .atMostOneOf(DATABASE_PASSWORD, DATABASE_PASSWORD_FILE)
          .checked(ConfigurationKeys::passwordsHaveDatabases);

  private ConfigurationKeys() {}

  static AuditSettings standardAudit(Path folder) {
    return new AuditSettings(
        folder.resolve("audit.jsonl"), Optional.empty(), 64L << 20, Duration.ofDays(400));
  }

  private static PostgresAddress databaseAddress(String text) throws WrongValue {
    try {
      return PostgresAddress.parse(text);
    } catch (IllegalArgumentException e) {
      throw new WrongValue(String.valueOf(e.getMessage()));
    }
  }

  private static void passwordsHaveDatabases(Values values, Reading reading) {
    for (var password : List.of(DATABASE_PASSWORD, DATABASE_PASSWORD_FILE)) {
      if (values.isWritten(password) && !values.isWritten(DATABASE)) {
        reading.mistake(
            values.place(password), password.name(), "is for a 'database', and none is named");
      }
    }
  }

  private static Optional<DatabaseSettings> database(Values values) {
    return values
        .find(DATABASE)
        .map(address ->
            new DatabaseSettings(
                address,
                values.find(DATABASE_PASSWORD).or(() -> values.find(DATABASE_PASSWORD_FILE))));
  }

  private static <T> Key<List<T>> list(String name, Shape<T> item, String about) {
    return Key.defaulting(name, Listing.of(item), List.of(), "[]", about);
  }
}
