package io.lumeo.cli.operations;

import io.lumeo.agent.runs.MovedVolume;
import io.lumeo.cli.ExitCode;
import io.lumeo.configuration.Hook;
import io.lumeo.storage.Address;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.Words;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// `lumeo migration finish` and `cancel`.
record MigrationEnd(Migrations migrations) {
  /// A cancelled migration, for programs.
  public record Cancelled(String migration, List<String> notes) {}

  int finish(Address address, Optional<Hook> stop, Duration patience)
      throws StorageFailure, IOException, InterruptedException {
    var sides = migrations.find(address);
    if (migrations.options().dryRun) {
      migrations.migrator().rehearse(sides, stop.isPresent() || patience.isPositive());
      return migrations.printer().would("finish: " + sides.migration().policy().title());
    }
    print(address, migrations.watched(migrator -> migrator.finish(sides, stop, patience)));
    return ExitCode.OK.code();
  }

  private void print(Address address, MovedVolume moved) {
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
          moved.notes().forEach(printer::line);
          printer.steps(
              "The old volume stays as %s. When you need it no more:".formatted(moved.old()),
              deletion(moved));
        });
  }

  private List<String> deletion(MovedVolume moved) {
    var steps = new ArrayList<String>();
    if (moved.old() != null) {
      if (moved.oldSnapshot() != null) {
        steps.add(
            migrations.command("snapshot", "delete", moved.oldSnapshot())
                + " # moving back then carries everything");
      }
      steps.add(
          moved.canDeleteOld()
              ? migrations.command("volume", "delete", moved.old())
              : "# Lumeo did not make %s: delete it with the tool that did".formatted(moved.old()));
    }
    return steps;
  }

  int cancel(Address address, boolean yes)
      throws StorageFailure, IOException, InterruptedException {
    var sides = migrations.find(address);
    var migration = sides.migration();
    if (migrations.options().dryRun) {
      return migrations.printer().would("cancel: " + migration.policy().title());
    }
    migrations
        .session()
        .console()
        .requireConsent(
            yes,
            "what was copied of %s to %s is deleted".formatted(address, migration.targetSystem()));
    var left = migrations.watched(migrator -> migrator.cancel(sides));
    var printer = migrations.printer();
    printer.document(
        new Cancelled(migration.id(), left),
        () -> {
          printer.line("the migration of %s is cancelled".formatted(address));
          left.forEach(printer::line);
        });
    return ExitCode.OK.code();
  }
}
