package io.lumeo.cli.operations;

import io.lumeo.agent.AdmissionCheck;
import io.lumeo.agent.HostSetup;
import io.lumeo.agent.runs.Migration;
import io.lumeo.agent.runs.MigrationLag;
import io.lumeo.agent.runs.MigrationRun;
import io.lumeo.block.StorageException;
import io.lumeo.cli.Printer;
import io.lumeo.cli.operations.LocatedSystem.Configured;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.PolicyEditor;
import io.lumeo.configuration.SourceText;
import io.lumeo.storage.Address;
import io.lumeo.storage.Change;
import io.lumeo.storage.ChangeLocks;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.Words;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/// What the commands of `lumeo migration` share: finds a migration, opens its hosts, edits its
/// policy.
record Migrations(OperationsSession session, EditOptions options) {
  private static final Duration BETWEEN_LOOKS = Duration.ofSeconds(1);

  /// A migration with its two hosts.
  record Sides(
      Configuration configuration, Migration migration, HostSetup source, HostSetup target) {
    static Sides of(OperationsSession session, Configuration configuration, Migration migration)
        throws StorageFailure, IOException {
      var hosts =
          new ArrayList<>(
              ConfiguredHosts.called(migration.source().host().text(), configuration.hosts()));
      hosts.addAll(ConfiguredHosts.called(migration.copies().to(), configuration.hosts()));
      var setups = session.open(configuration, hosts.stream().distinct().toList(), false);
      return new Sides(configuration, migration, setups.getFirst(), setups.getLast());
    }

    MigrationLag lag() throws StorageFailure {
      return MigrationLag.of(migration, source, target);
    }
  }

  PolicyEditing policies() {
    return new PolicyEditing(session, options);
  }

  Printer printer() {
    return session.printer(options);
  }

  /// The migration of an address, by its id or by the name that its volume had at the start.
  Sides find(ConfigurationFile file, Address address) throws StorageFailure, IOException {
    var configuration = file.read();
    var host =
        address.system().isEmpty()
            ? null
            : policies().hostOf(address.system(), configuration).name();
    var found =
        Migration.allOf(configuration).stream()
            .filter(one -> host == null || one.source().host().matches(host))
            .filter(one -> isCalled(one, address.path()))
            .toList();
    if (found.isEmpty()) {
      throw new StorageException.NotFound(
          "%s has no migration under way; 'lumeo migration list' shows those that are"
              .formatted(address.quoted()));
    }
    if (found.size() > 1) {
      throw new StorageException.InvalidArgument(
          "several volumes of that name move; name one of the migrations: "
              + found.stream().map(Migration::id).collect(Collectors.joining(", ")));
    }
    return Sides.of(session, configuration, found.getFirst());
  }

  private static boolean isCalled(Migration migration, String path) {
    var source = migration.source();
    return List.of(migration.id(), source.name().text(), source.pool() + "/" + source.name())
        .contains(path);
  }

  /// Waits until neither the agent nor another command carries its snapshots.
  ChangeLocks.Held lock(Sides sides) throws StorageFailure, InterruptedException {
    session.stop().arm();
    for (var isTold = false; !session.stop().isAsked(); isTold = true) {
      var lock = sides.migration().lockIfFree(sides.configuration());
      if (lock.isPresent()) {
        return lock.get();
      }
      if (!isTold) {
        session.console().warn("waiting for the copy that is under way");
      }
      session.environment().time().newWakeup().await(BETWEEN_LOOKS);
    }
    throw new StorageFailure.Cancelled("waiting was stopped; the volume has not moved");
  }

  /// Opens the audit record. It must be closed before the configuration is changed.
  LocalOperations open(Sides sides) throws IOException {
    return LocalOperations.open(
        session.environment(), Optional.of(sides.configuration()), options.dryRun);
  }

  /// The owner's limits judge the new volume beforehand, never halfway; what is mounted is not
  /// renamed.
  MigrationRun run(LocalOperations place, Sides sides) throws IOException {
    AdmissionCheck guards =
        (system, change) -> {
          var host = system.name().equals(sides.source().name()) ? sides.source() : sides.target();
          var configured = new Configured(host, Optional.of(sides.configuration()));
          return change instanceof Change.CreateVolume || change instanceof Change.Rename
              ? LocatedSystem.guards(session.environment(), configured).judge(system, change)
              : new AdmissionCheck.Open();
        };
    return new MigrationRun(
        sides.migration(),
        place.on(sides.source()),
        sides.target(),
        place.changes().guardedBy(guards),
        session.environment().byHand());
  }

  /// An edit of the policies.
  @FunctionalInterface
  interface Edit {
    List<SourceText> of(PolicyEditor editor) throws StorageFailure;
  }

  /// Edits the files as they are now, since a copy may have taken hours.
  void edit(ConfigurationFile file, String reason, Edit edit) throws StorageFailure, IOException {
    var editor = PolicyEditing.editor(file);
    policies().activate(file, editor, edit.of(editor), reason);
  }

  /// A command line that finds the same configuration.
  String command(String... words) {
    var all = new ArrayList<>(List.of(words));
    var named = options.configuration();
    if (named != null) {
      all.addAll(List.of("--config", named.toString()));
    }
    options.directory().ifPresent(folder -> all.addAll(List.of("--dir", folder.toString())));
    return all.stream().map(Words::quoted).collect(Collectors.joining(" ", "lumeo ", ""));
  }
}
