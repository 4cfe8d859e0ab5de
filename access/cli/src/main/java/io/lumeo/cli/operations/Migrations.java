package io.lumeo.cli.operations;

import io.lumeo.agent.AdmissionCheck;
import io.lumeo.agent.HostSetup;
import io.lumeo.agent.RunContext;
import io.lumeo.agent.runs.Migration;
import io.lumeo.agent.runs.Migrator;
import io.lumeo.agent.runs.Migrator.Sides;
import io.lumeo.block.StorageException;
import io.lumeo.cli.Printer;
import io.lumeo.cli.operations.LocatedSystem.Configured;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.HostSettings;
import io.lumeo.configuration.PolicyEditor;
import io.lumeo.configuration.SourceText;
import io.lumeo.service.config.ConfigurationFile;
import io.lumeo.service.local.LocalOperations;
import io.lumeo.storage.Address;
import io.lumeo.storage.Progress;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.Words;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/// What the commands of `lumeo migration` share: the configuration's file as the site of a
/// [Migrator].
record Migrations(OperationsSession session, EditOptions options, ConfigurationFile file)
    implements Migrator.Site {
  /// With the configuration that has the SYSTEM of an address.
  static Migrations of(OperationsSession session, EditOptions options, Address address)
      throws IOException {
    return new Migrations(
        session, options, new PolicyEditing(session, options).fileOf(address.system()));
  }

  PolicyEditing policies() {
    return new PolicyEditing(session, options);
  }

  Printer printer() {
    return session.printer(options);
  }

  /// The migration of an address, by its id or by the name that its volume had at the start.
  Sides find(Address address) throws StorageFailure, IOException {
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
    return Sides.of(this, configuration, found.getFirst());
  }

  private static boolean isCalled(Migration migration, String path) {
    var source = migration.source();
    return List.of(migration.id(), source.name().text(), source.pool() + "/" + source.name())
        .contains(path);
  }

  /// For what is soon done.
  Migrator migrator() throws IOException {
    return migrator(Progress.none());
  }

  /// Shows the progress of work, which Ctrl-C stops.
  <T> T watched(Migrator.Work<Migrator, T> work)
      throws StorageFailure, IOException, InterruptedException {
    try (var progress = transferLine()) {
      return work.with(migrator(progress));
    }
  }

  /// A migration may take hours, so a log gets its progress too.
  TransferLine transferLine() {
    return session.transferLine(options.output(), TransferLine.Style.LOGGED);
  }

  Migrator migrator(Progress progress) throws IOException {
    var environment = session.environment();
    return new Migrator(this, environment.byHand(), environment.time(), progress);
  }

  @Override
  public PolicyEditor editor() throws IOException {
    // A pool's first edit has written its file.
    return PolicyEditing.editor(Files.exists(file.path()) ? file.written() : file);
  }

  @Override
  public void edit(String verb, String policy, Migrator.Edit edit)
      throws StorageFailure, IOException {
    var editor = editor();
    policies().activate(file, editor, edit.of(editor), "%s policy '%s'".formatted(verb, policy));
  }

  @Override
  public void checkWritable(List<SourceText> sources) throws StorageFailure, IOException {
    file.written().folder().checkReplaceable(sources);
  }

  /// Gives the state its [Installation], if no agent has yet. Without one, an agent of the target
  /// would take half a copy for its own, and remove it.
  void identify(Configuration configuration) throws IOException {
    try (var place =
        LocalOperations.open(session.environment(), Optional.of(configuration), false)) {
      place.identify();
    }
  }

  @Override
  public HostSetup open(Configuration configuration, HostSettings host)
      throws StorageFailure, IOException {
    return session.open(configuration, List.of(host), false).getFirst();
  }

  @Override
  public AdmissionCheck guards(Sides sides) {
    return (system, change) -> {
      var host = system.name().equals(sides.source().name()) ? sides.source() : sides.target();
      var configured = new Configured(host, Optional.of(sides.configuration()));
      return LocatedSystem.guards(session.environment(), configured).judge(system, change);
    };
  }

  /// The audit record must be closed before the configuration is changed.
  @Override
  public <T> T within(Sides sides, Migrator.Work<RunContext, T> work)
      throws StorageFailure, IOException, InterruptedException {
    var configuration = Optional.of(sides.configuration());
    try (var place = LocalOperations.open(session.environment(), configuration, options.dryRun)) {
      return work.with(place.on(sides.source()));
    }
  }

  @Override
  public void waiting() {
    session.console().warn("waiting for the run that is under way");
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
