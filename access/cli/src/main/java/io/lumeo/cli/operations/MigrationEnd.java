package io.lumeo.cli.operations;

import io.lumeo.agent.HostSetup;
import io.lumeo.agent.runs.Cutover;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.operations.Migrations.Sides;
import io.lumeo.configuration.Hook;
import io.lumeo.configuration.PolicyChange;
import io.lumeo.storage.Address;
import io.lumeo.storage.Capability;
import io.lumeo.storage.NameResolver;
import io.lumeo.storage.Progress;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.Words;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// `lumeo migration finish` and `cancel`. The policy goes last, so that both can be run again.
record MigrationEnd(Migrations migrations) {
  /// A finished migration, for programs.
  ///
  /// @param volume the address of the new volume, for commands
  /// @param address where a client reaches it; null while nothing serves it
  /// @param old the address of the old volume; null if it was deleted meanwhile
  /// @param carriedBytes while the writer was stopped
  public record Moved(
      String volume,
      @Nullable String address,
      @Nullable String old,
      long carriedBytes,
      List<String> notes) {}

  /// A cancelled migration, for programs.
  public record Cancelled(String migration, List<String> notes) {}

  int finish(Address address, Optional<Hook> stop, Duration patience)
      throws StorageFailure, IOException, InterruptedException {
    var file = migrations.policies().fileOf(address.system());
    var sides = migrations.find(file, address);
    if (migrations.options().dryRun) {
      try (var place = migrations.open(sides)) {
        new Cutover(migrations.run(place, sides), Progress.none())
            .rehearse(stop.isPresent() || patience.isPositive());
      }
      return migrations.printer().would("finish: " + sides.migration().policy().title());
    }
    try (var _ = migrations.lock(sides)) {
      var _ = file.read().policy(sides.migration().id()); // whoever had the lock may have ended it
      Cutover.Finished finished;
      try (var place = migrations.open(sides);
          var progress = migrations.session().transferLine(migrations.options().output())) {
        finished = new Cutover(migrations.run(place, sides), progress).finish(stop, patience);
      }
      print(address, sides, finished);
      remove(file, sides, "finished");
    }
    return ExitCode.OK.code();
  }

  private void print(Address address, Sides sides, Cutover.Finished finished)
      throws StorageFailure {
    var here = names(sides.source());
    var notes = new ArrayList<>(finished.left());
    finished.unselecting().stream()
        .map("policy '%s' took snapshots of the old volume and takes none of the new"::formatted)
        .forEach(notes::add);
    var moved =
        new Moved(
            names(sides.target()).address(finished.volume()).toString(),
            finished.volume().attributes().address(),
            finished.old().map(old -> here.address(old).toString()).orElse(null),
            finished.carriedBytes(),
            notes);
    var printer = migrations.printer();
    printer.document(
        moved,
        () -> {
          printer.line(
              "%s is now %s%s; %s carried at the end"
                  .formatted(
                      address,
                      moved.volume(),
                      moved.address() == null ? "" : ", at " + moved.address(),
                      Words.bytes(moved.carriedBytes())));
          notes.forEach(printer::line);
          printer.steps(
              "The old volume stays as %s. When you need it no more:".formatted(moved.old()),
              deletion(here, finished));
        });
  }

  /// A host's addresses. Its folder, if it has one, is understood in any configuration.
  private static NameResolver names(HostSetup host) throws StorageFailure {
    var system = host.settings().location().directory().map(Address::systemOf).orElse(host.name());
    return new NameResolver(host.system().outline(), system);
  }

  private List<String> deletion(NameResolver here, Cutover.Finished finished) {
    var steps = new ArrayList<String>();
    finished
        .old()
        .ifPresent(old -> {
          finished
              .lastSnapshot()
              .ifPresent(last ->
                  steps.add(
                      migrations.command("snapshot", "delete", here.address(last).toString())
                          + " # moving back then carries everything"));
          steps.add(
              old.can(Capability.TRASH)
                  ? migrations.command("volume", "delete", here.address(old).toString())
                  : "# Lumeo did not make %s: delete it with the tool that did"
                      .formatted(old.name()));
        });
    return steps;
  }

  int cancel(Address address, boolean yes)
      throws StorageFailure, IOException, InterruptedException {
    var file = migrations.policies().fileOf(address.system());
    var sides = migrations.find(file, address);
    var id = sides.migration().id();
    if (migrations.options().dryRun) {
      return migrations.printer().would("cancel: " + sides.migration().policy().title());
    }
    migrations
        .session()
        .console()
        .requireConsent(
            yes,
            "what was copied of %s to %s is deleted".formatted(address, sides.target().name()));
    if (sides.migration().policy().enabled()) { // the agent stops its copy
      migrations.edit(file, "pause " + id, editor -> editor.change(id, PolicyChange.pause(true)));
    }
    List<String> left;
    try (var _ = migrations.lock(sides)) {
      var _ = file.read().policy(id); // whoever had the lock may have ended it
      try (var place = migrations.open(sides)) {
        left = migrations.run(place, sides).cancel();
      }
      remove(file, sides, "cancelled");
    }
    var printer = migrations.printer();
    printer.document(
        new Cancelled(id, left),
        () -> {
          printer.line("the migration of %s is cancelled".formatted(address));
          left.forEach(printer::line);
        });
    return ExitCode.OK.code();
  }

  private void remove(ConfigurationFile file, Sides sides, String how)
      throws StorageFailure, IOException {
    var id = sides.migration().id();
    migrations.edit(file, "%s is %s".formatted(id, how), editor -> editor.without(id));
  }
}
