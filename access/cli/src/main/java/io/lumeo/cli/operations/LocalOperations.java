package io.lumeo.cli.operations;

import io.lumeo.agent.Agent;
import io.lumeo.agent.ChangeService;
import io.lumeo.agent.KnownSecrets;
import io.lumeo.agent.Ledger;
import io.lumeo.agent.PendingChange;
import io.lumeo.agent.RunHistory;
import io.lumeo.agent.Troubles;
import io.lumeo.audit.AuditEntry;
import io.lumeo.audit.AuditIndex;
import io.lumeo.audit.AuditLocation;
import io.lumeo.audit.AuditLog;
import io.lumeo.audit.Redaction;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.Secrets;
import io.lumeo.state.Database;
import io.lumeo.storage.StorageSystem;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Optional;

/// Runs the agent's operations by hand, with the agent's code and audit record.
///
/// Beside a running agent it adds to that agent's state. Troubles on a host are the agent's to
/// record, as it also caches them; here they are discarded.
final class LocalOperations implements ChangeService.OpenLedger {
  private final Database database;
  private final AuditLog audit;
  private final Scratch scratch;
  private final Ledger ledger;
  private final RunHistory runs;
  private final Troubles troubles;
  private final ChangeService changes;

  private LocalOperations(
      ProcessEnvironment environment,
      Database database,
      Configuration configuration,
      boolean dryRun,
      Scratch scratch)
      throws IOException {
    this.database = database;
    this.scratch = scratch;
    this.audit =
        AuditLog.open(
            place(configuration),
            Agent.reserveOf(configuration),
            database,
            environment.time(),
            environment.random(),
            redaction(environment, configuration));
    this.ledger = Ledger.open(audit, database).askedBy(environment.actor());
    this.runs = RunHistory.open(database);
    this.troubles = Troubles.open(scratch.database().orElse(database));
    this.changes =
        new ChangeService(environment.time())
            .recordedIn(ledger, StorageSystem::recordsChanges)
            .dryRun(dryRun);
  }

  /// Opens it, beside the agent that has the state if there is one.
  static LocalOperations open(
      ProcessEnvironment environment, Configuration configuration, boolean dryRun)
      throws IOException {
    var place = environment.statePlace(configuration);
    Agent.reserveOf(configuration).release();
    Files.createDirectories(configuration.state());
    var isBeside = Database.writerOf(place).isPresent();
    var scratch = isBeside ? Scratch.make() : Scratch.NONE;
    try {
      var database = isBeside ? Database.openBeside(place) : Database.open(place);
      try {
        return new LocalOperations(environment, database, configuration, dryRun, scratch);
      } catch (IOException | RuntimeException e) {
        database.close();
        throw e;
      }
    } catch (IOException | RuntimeException e) {
      scratch.close();
      throw e;
    }
  }

  /// The same for a system that may have no configuration. Then nothing is recorded, as for any
  /// other change: a record in a guessed place would not match the one that an agent keeps later.
  static LocalOperations open(
      ProcessEnvironment environment, Optional<Configuration> configuration, boolean dryRun)
      throws IOException {
    if (configuration.isPresent()) {
      return open(environment, configuration.get(), dryRun);
    }
    var scratch = Scratch.make();
    try {
      var standard = Configuration.standard(scratch.folder().orElseThrow());
      return new LocalOperations(
          environment, scratch.database().orElseThrow(), standard, dryRun, scratch.folderOnly());
    } catch (IOException | RuntimeException e) {
      scratch.close();
      throw e;
    }
  }

  private static AuditLocation place(Configuration configuration) {
    var settings = configuration.audit();
    return new AuditLocation(settings.file(), settings.anchor(), settings.rotateAtBytes());
  }

  /// Records only what the agent would record.
  private static Redaction redaction(ProcessEnvironment environment, Configuration configuration) {
    var known = new KnownSecrets(new Secrets(environment.environment()));
    known.learn(configuration);
    return Redaction.of(known::texts);
  }

  Database database() {
    return database;
  }

  PendingChange begin(AuditEntry change) throws IOException {
    return PendingChange.begin(audit, change);
  }

  AuditIndex record() {
    return AuditIndex.view(database);
  }

  @Override
  public Ledger ledger() {
    return ledger;
  }

  RunHistory runs() {
    return runs;
  }

  Troubles troubles() {
    return troubles;
  }

  ChangeService changes() {
    return changes;
  }

  @Override
  public void close() throws IOException {
    try {
      audit.close();
    } finally {
      database.close();
      scratch.close();
    }
  }

  /// A state file that is thrown away, where one is needed.
  private record Scratch(Optional<Path> folder, Optional<Database> database) {
    static final Scratch NONE = new Scratch(Optional.empty(), Optional.empty());

    static Scratch make() throws IOException {
      var folder = Files.createTempDirectory("lumeo-beside");
      return new Scratch(
          Optional.of(folder), Optional.of(Database.open(folder.resolve("state.db"))));
    }

    /// For a caller who closes the database itself.
    Scratch folderOnly() {
      return new Scratch(folder, Optional.empty());
    }

    void close() throws IOException {
      database.ifPresent(Database::close);
      if (folder.isPresent()) {
        remove(folder.get());
      }
    }

    private static void remove(Path folder) throws IOException {
      try (var files = Files.walk(folder)) {
        files.sorted(Comparator.reverseOrder()).forEach(Scratch::delete);
      } catch (UncheckedIOException e) {
        throw e.getCause();
      }
    }

    private static void delete(Path file) {
      try {
        Files.delete(file);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
