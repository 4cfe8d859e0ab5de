package io.lumeo.cli.operations;

import io.lumeo.agent.runs.Cutover;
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
import java.util.function.Consumer;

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
    var session = migrations.session();
    MovedVolume moved;
    try (var line = migrations.transferLine()) {
      Consumer<Cutover.Stage> say =
          stage -> {
            line.erase();
            session.console().warn(words(stage));
          };
      moved = migrations.migrator(line).finish(sides, stop, patience, say);
    }
    print(address, moved);
    return ExitCode.OK.code();
  }

  private static String words(Cutover.Stage stage) {
    return switch (stage) {
      case CHECKING -> "checking both pools";
      case CATCHING_UP -> "catching up while the volume is in use";
      case STOPPING_WRITER -> "running the command that stops the writer";
      case AWAITING_WRITER -> "waiting until nothing uses the volume";
      case FENCING -> "renaming the old volume, so that no writer finds it";
      case CARRYING -> "carrying the last difference";
      case COMPARING -> "checking that nothing was written meanwhile";
      case CREATING -> "making the new volume";
      case CONFIRMING -> "checking that the old volume is still unchanged";
      case TIDYING -> "deleting the migration's snapshots and copies";
    };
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
