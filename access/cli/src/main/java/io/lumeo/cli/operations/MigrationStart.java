package io.lumeo.cli.operations;

import io.lumeo.agent.runs.CopyTarget;
import io.lumeo.agent.runs.Migration;
import io.lumeo.block.StorageException;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.operations.MigrationCommands.Line;
import io.lumeo.cli.operations.Migrations.Sides;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.HostSettings;
import io.lumeo.configuration.MigrationSettings;
import io.lumeo.configuration.PolicyChange;
import io.lumeo.configuration.PolicyEditor;
import io.lumeo.storage.Address;
import io.lumeo.storage.Pool;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.Words;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// `lumeo migration start`: writes the policy, and begins the first copy.
record MigrationStart(Migrations migrations) {

  /// Starts a migration; one that is under way catches up.
  ///
  /// @param name of the new volume; null for that of the old
  int start(Address address, String target, @Nullable String name, String schedule)
      throws StorageFailure, IOException, InterruptedException {
    var session = migrations.session();
    var file = migrations.policies().fileOf(address.system());
    var configuration = file.read();
    var names = migrations.policies().names(address.system(), configuration);
    var volume = names.volume(address.path());
    var there = target(target, file, configuration);
    var running =
        Migration.allOf(configuration).stream()
            .filter(one -> one.settings().volume().equals(volume.uuid()))
            .findFirst();
    var what = "move %s to %s".formatted(address, target);
    if (running.isPresent()) {
      var sides = Sides.of(session, configuration, running.get());
      checkSame(sides, there, name);
      return migrations.options().dryRun
          ? migrations.printer().would("catch up: " + running.get().id())
          : catchUp(address, sides);
    }
    if (volume.pool().equals(there.pool().uuid())) {
      throw new StorageFailure.Refused(
          "%s is in that pool already; name another".formatted(address.quoted()));
    }
    var id = Migration.newId(volume.name(), session.environment().random());
    var settings = new MigrationSettings(volume.uuid(), name == null ? volume.name() : name);
    var selector = PolicyEditor.selector(names, address.path());
    var title = "%s moves to %s".formatted(volume.name(), there.host().name());
    var wanted = new PolicyChange(List.of(selector), schedule, null, title, null, Map.of(), null);
    Migrations.Edit addition =
        editor -> editor.addMigration(id, wanted, settings, there.host().name(), poolName(there));
    var with = file.parse(addition.of(PolicyEditing.editor(file)));
    var sides = Sides.of(session, with, new Migration(with.policy(id), settings));
    try (var place = migrations.open(sides)) {
      migrations.run(place, sides).check();
    }
    if (migrations.options().dryRun) {
      return migrations.printer().would("begin to " + what);
    }
    migrations.edit(file, what, addition);
    return catchUp(address, sides);
  }

  /// The agent reaches only the hosts of its configuration. None is added here, since policies for
  /// all hosts would then begin to act on it.
  private CopyTarget target(String text, ConfigurationFile file, Configuration configuration)
      throws StorageFailure, IOException {
    int colon = text.lastIndexOf(':');
    var system = colon < 0 ? text : text.substring(0, colon);
    var pool = Optional.of(colon < 0 ? "" : text.substring(colon + 1)).filter(it -> !it.isEmpty());
    var folder = Address.folderOf(system);
    Optional<HostSettings> host =
        folder.isEmpty()
            ? Optional.of(ConfiguredHosts.settings(system, configuration.hosts()))
                .filter(configuration.hosts()::contains)
            : Files.isDirectory(folder.get())
                ? PoolConfiguration.hostOf(configuration, folder.get())
                : Optional.empty();
    if (host.isEmpty()) {
      throw new StorageException.NotFound(
          "%s has no host %s; add it under 'hosts:', such as %s"
              .formatted(file.path(), Words.quoted(system), example(system, folder)));
    }
    var setups = migrations.session().open(configuration, List.of(host.get()), false);
    return CopyTarget.on(setups.getFirst(), pool);
  }

  private static String example(String system, Optional<Path> folder) {
    return folder.isPresent()
        ? "{name: new, kind: pool, folder: %s}".formatted(folder.get().toAbsolutePath().normalize())
        : "{name: new, kind: lvm, ssh: %s}".formatted(system);
  }

  private static Optional<String> poolName(CopyTarget there) {
    return there.inventory().pools().stream().filter(Pool::isThin).count() == 1
        ? Optional.empty()
        : Optional.of(there.inventory().nameOf(there.pool()));
  }

  private static void checkSame(Sides sides, CopyTarget there, @Nullable String name)
      throws StorageFailure {
    var migration = sides.migration();
    if (!sides.target().name().equals(there.host().name())
        || !migration.copies().pool().equals(poolName(there))
        || (name != null && !name.equals(migration.settings().name()))) {
      throw new StorageFailure.Refused(
          "it moves to %s already; finish or cancel that first"
              .formatted(Line.of(migration, null).to()));
    }
  }

  /// Takes a snapshot. An agent carries it if one runs; else this command does.
  private int catchUp(Address address, Sides sides)
      throws StorageFailure, IOException, InterruptedException {
    var session = migrations.session();
    var hasAgent = session.environment().agentOf(sides.configuration()).isPresent();
    long carried = 0;
    if (hasAgent) {
      try (var place = migrations.open(sides)) {
        var _ = migrations.run(place, sides).snapshot();
      }
    } else {
      try (var _ = migrations.lock(sides);
          var place = migrations.open(sides);
          var progress = session.transferLine(migrations.options().output())) {
        carried = migrations.run(place, sides).catchUp(progress).carriedBytes();
      }
    }
    var line = Line.of(sides.migration(), sides.lag());
    var state =
        hasAgent
            ? "the agent has %s to carry, and goes on with what changes"
                .formatted(Words.bytes(line.toCarryBytes() == null ? 0 : line.toCarryBytes()))
            : "%s carried, all that was written up to %s; no agent runs, so the copy falls behind until you start again or finish"
                .formatted(Words.bytes(carried), line.copiedUpTo());
    var printer = migrations.printer();
    printer.document(
        line,
        () -> {
          printer.line("%s moves to %s: %s".formatted(address, line.to(), state));
          printer.steps(
              "Go on using it. When its writer can stop:",
              List.of(migrations.command("migration", "finish", address.toString())));
        });
    return ExitCode.OK.code();
  }
}
