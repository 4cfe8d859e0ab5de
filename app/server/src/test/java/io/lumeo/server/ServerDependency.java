package io.lumeo.server;

import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/// The table of everything that a server depends on, besides its pool. [DependencyFaultsIT] runs
/// each cell at the start and while running.
///
/// A row has the outcome of each [Fault]: the beginning of the name of the component that must be
/// reported, `ok` if the server repairs it or does not need it, or `-` if it cannot happen. `a/b`
/// gives the outcomes at the start and while running, `a|b` allows both, and `!` marks damage that
/// stays reported.
enum ServerDependency {
  CONFIGURATION(
      "configuration, configuration, ok, configuration", "etc/lumeo.yaml", "Configuration.file"),
  /// `conf.d` is optional, so here it is a link to another disk.
  CONFIGURATION_DROP_IN("configuration, configuration, ok, configuration", "drop-in/conf.d"),
  CONFIGURATION_COPY("ok, ok, ok, configuration copy", "cache/configurations"),
  STATE_FILE(
      "ok/state, state, audit log, state|audit log", "state/state.db", "Configuration.state"),
  /// `AgentInPostgresIT` fills its tables.
  POSTGRESQL("state, state, -, state", ""),
  AUDIT_LOG(
      "audit log!, audit log!, audit log, state/audit log",
      "audit/audit.jsonl",
      "AuditSettings.file"),
  AUDIT_ANCHOR("ok, ok, ok, directory|state", "anchor/anchor", "AuditSettings.anchor"),
  /// These three are on the pool's own disk.
  NBD_SOCKET("-/ok, -/NBD socket, -, -", "pool/nbd.sock", "ServedPool.socket"),
  TOKEN("ok, token, -, -", "pool/token"),
  SERVER_INFO("-/ok, ok, -, -", "pool/server.json"),
  /// A port is missing if another process has it, and hangs if that process never answers.
  API_PORT("API listener/-, -, -, API listener/-", "", "ServerSettings.listen"),
  TLS_PORT("TLS listener/-, -, -, -", ""),
  NBD_PORT("NBD listener/-, -, -, -", "", "TcpNbd.address"),
  METRICS_PORT("job metrics/-, -, -, -", ""),
  CERTIFICATE(
      "TLS listener, TLS listener, ok, TLS listener", "tls/key.pem", "Tls.certificate", "Tls.key"),
  SECRET_FILE("secret, secret, ok, secret", "secret/token", "InFile.file"),
  REPOSITORY(
      "repository, repository, repository, repository",
      "backup/0/config",
      "RepositorySettings.address"),
  OTHER_SYSTEM(
      "system other, system other, ok, directory", "other/pool.meta", "LumeoPool.directory"),
  EXTERNAL_ORIGIN("external origin, external origin, ok, external origin", "origin/base.img"),

  CHANNEL("channel, channel, channel, channel", ""),
  /// It is contacted only by a login, which reports its error.
  IDENTITY_PROVIDER("ok, ok, ok, ok", "", "OidcSettings.issuer"),
  IDENTITY_PROVIDER_CA("ok, ok, -, ok", "tls/cert.pem", "OidcSettings.caCertificate");

  /// The ways in which a dependency fails.
  enum Fault {
    MISSING,
    CORRUPT,
    FULL,
    HANGING
  }

  /// One test.
  record Cell(ServerDependency dependency, Fault fault, boolean atStart) {
    String outcome() {
      var phases = List.of(dependency.outcomes.split(", ", -1)[fault.ordinal()].split("/", -1));
      return atStart ? phases.getFirst() : phases.getLast();
    }

    @Override
    public String toString() {
      return "%s %s %s".formatted(dependency, fault, atStart ? "at the start" : "while running");
    }
  }

  private final String outcomes;

  /// The file to damage, whose top directory is a disk of its own; empty for a network address.
  final String file;

  /// The settings that name this dependency, separated by spaces.
  final String settings;

  ServerDependency(String outcomes, String file, String... settings) {
    this.outcomes = outcomes;
    this.file = file;
    this.settings = String.join(" ", settings);
  }

  static List<Cell> cells() {
    return Stream.of(values())
        .flatMap(row ->
            Stream.of(Fault.values())
                .flatMap(
                    fault -> Stream.of(new Cell(row, fault, true), new Cell(row, fault, false))))
        .filter(cell -> !cell.outcome().equals("-"))
        .filter(cell -> cell.toString().matches(System.getProperty("cells", ".*")))
        .toList();
  }

  /// Whether a row expects a fault of this component.
  static boolean covers(String component) {
    return Stream.of(values())
        .flatMap(row -> Stream.of(row.outcomes.split(", |[/|]", -1)))
        .anyMatch(component::startsWith);
  }

  /// Whether no change can be audited without it.
  boolean isAuditTrail() {
    return Set.of(STATE_FILE, POSTGRESQL, AUDIT_LOG, AUDIT_ANCHOR).contains(this);
  }
}
