package io.lumeo.cli.operations;

import io.lumeo.agent.runs.CopyTarget;
import io.lumeo.agent.runs.Migration;
import io.lumeo.agent.runs.Migrator.Sides;
import io.lumeo.agent.runs.Migrator.Target;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.SystemOptions;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.HostSettings;
import io.lumeo.service.config.PoolConfiguration;
import io.lumeo.service.local.ConfiguredHosts;
import io.lumeo.storage.Address;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.Words;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// `lumeo migration start`: writes the policy, and begins the first copy.
record MigrationStart(Migrations migrations) {

  /// Starts a migration; one that is under way catches up.
  ///
  /// @param name of the new volume; null for that of the old
  int start(Address address, String target, @Nullable String name, String schedule)
      throws StorageFailure, IOException, InterruptedException {
    var configuration = migrations.file().read();
    var names = migrations.policies().names(address.system(), configuration);
    var volume = names.volume(address.path());
    var destination = destination(address, target, configuration);
    var isDry = migrations.options().dryRun;
    var what = "begin to move %s to %s".formatted(address, target);
    if (!isDry) {
      migrations.identify(configuration);
    }
    for (var running : Migration.allOf(configuration)) {
      if (running.settings().volume().equals(volume.uuid())) {
        var sides = Sides.of(migrations, configuration, running);
        checkSame(sides, destination, name);
        return isDry
            ? migrations.printer().would("catch up: " + running.id())
            : catchUp(address, sides);
      }
    }
    Migration.checkArrivalFinished(configuration, volume); // before a pool is made
    if (Address.folderOf(destination.system()).isPresent() && !destination.needsPool()) {
      // A folder that the volume came from may have that migration in a configuration of its own.
      var ofTarget = migrations.policies().fileOf(destination.system());
      Migration.checkArrivalFinished(ofTarget.read(), volume);
    }
    if (destination.needsPool()) {
      if (isDry) {
        return migrations.printer().would("make a pool there, and " + what);
      }
      say(target + ": " + destination.makePool().what());
    }
    var migrator = migrations.migrator();
    var random = migrations.session().environment().random();
    var wanted = target(destination, name, configuration);
    var proposal = migrator.propose(names, address.path(), wanted, schedule, random);
    proposal.warnings().forEach(this::say);
    if (isDry) {
      return migrations.printer().would(what);
    }
    say(
        "both pools are checked; adding the policy '%s'"
            .formatted(proposal.sides().migration().id()));
    return catchUp(address, migrator.start(proposal));
  }

  private void say(String step) {
    migrations.session().console().warn(step);
  }

  private CopyDestination destination(Address address, String target, Configuration configuration)
      throws StorageFailure, IOException {
    return configuration.hosts().stream().anyMatch(host -> host.name().equals(target))
        ? new CopyDestination(target, Optional.empty())
        : CopyDestination.parse(target, "lumeo migration start " + address.quoted(), locator());
  }

  private SystemLocator locator() {
    return new SystemLocator(
        migrations.session().environment(), new SystemOptions(migrations.options()));
  }

  /// A host that the configuration lacks becomes the migration's own. Under `hosts`, the policies
  /// and growth rules for all hosts would begin to act on it.
  private Target target(
      CopyDestination destination, @Nullable String name, Configuration configuration)
      throws StorageFailure, IOException {
    var system = destination.system();
    var folder = Address.folderOf(system).map(path -> path.toAbsolutePath().normalize());
    var listed =
        folder.isPresent()
            ? PoolConfiguration.hostOf(configuration, folder.get())
            : Optional.of(ConfiguredHosts.settings(system, configuration.hosts()))
                .filter(configuration.hosts()::contains);
    if (listed.isPresent()) {
      return new Target(listed.get(), Optional.empty(), destination.pool(), name);
    }
    var location = locator().locate(system).configured().setup().settings().location();
    var called = folder.map(path -> String.valueOf(path.getFileName())).orElse(system);
    return new Target(
        location.directory().isPresent() && folder.isPresent()
            ? ConfiguredHosts.inFolder(called, folder.get())
            : new HostSettings(called, location),
        Optional.of(folder.map(Address::systemOf).orElse(system)),
        destination.pool(),
        name);
  }

  private void checkSame(Sides sides, CopyDestination destination, @Nullable String name)
      throws StorageFailure, IOException {
    var migration = sides.migration();
    if (destination.needsPool()
        || (name != null && !name.equals(migration.settings().name()))
        || !isSamePool(sides, target(destination, name, sides.configuration()))) {
      throw new StorageFailure.Refused(
          "it moves to %s already; finish or cancel that first".formatted(migration.destination()));
    }
  }

  private static boolean isSamePool(Sides sides, Target wanted) throws StorageFailure {
    return wanted
            .host()
            .location()
            .identity()
            .equals(sides.target().settings().location().identity())
        && CopyTarget.on(sides.target(), wanted.pool())
            .poolName()
            .equals(sides.migration().copies().pool());
  }

  /// Takes a snapshot. An agent carries it if one runs; else this command does.
  private int catchUp(Address address, Sides sides)
      throws StorageFailure, IOException, InterruptedException {
    var hasAgent = migrations.session().environment().agentOf(sides.configuration()).isPresent();
    say(
        hasAgent
            ? "taking a snapshot for the agent; 'lumeo migration list' shows how far it has come"
            : "taking a snapshot and carrying it; if you stop this, the same command goes on");
    long carried =
        migrations.watched(migrator -> {
          if (!hasAgent) {
            return migrator.catchUp(sides);
          }
          migrator.snapshot(sides);
          return 0L;
        });
    var status = sides.status();
    var state =
        hasAgent
            ? "the agent has %s to carry, and goes on with what changes"
                .formatted(Words.bytes(status.toCarryBytes() == null ? 0 : status.toCarryBytes()))
            : "%s carried, all that was written up to %s; no agent runs, so the copy falls behind until you start again or finish"
                .formatted(Words.bytes(carried), status.copiedUpTo());
    var printer = migrations.printer();
    printer.document(
        status,
        () -> {
          printer.line("%s moves to %s: %s".formatted(address, status.to(), state));
          printer.steps(
              "Go on using it. When its writer can stop:",
              List.of(migrations.command("migration", "finish", address.toString())));
        });
    return ExitCode.OK.code();
  }
}
