package io.lumeo.storage;

import io.lumeo.storage.StorageFailure.CommandFailed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Write-ahead journal of running plans: one file each, replaced atomically before and after every
/// step and synced before the step starts. So every change to a system is on record.
///
/// Safe for use by several threads as long as each writes another plan.
///
/// @param <S> what its system runs as one step
public final class PlanJournal<S> {
  private static final String ENDING = ".json";

  /// How many ended plans are kept as history.
  private static final int ENDED_KEPT = 200;

  private final Path folder;
  private final Path ended;
  private final Class<S> step;

  /// A journal in a folder, which is made when it is first needed.
  ///
  /// @param step a record class
  public PlanJournal(Path folder, Class<S> step) {
    this.folder = folder;
    this.ended = folder.resolve("ended");
    this.step = step;
  }

  /// Returns when the entry is on the disk.
  public void write(PlanEntry<S> entry) throws CommandFailed {
    try {
      StateFiles.makeFolder(ended);
      var file = folder.resolve(entry.id() + ENDING);
      var next = file.resolveSibling(file.getFileName() + ".new");
      DurableFiles.write(next, entry.encode());
      DurableFiles.rename(next, file);
      if (entry.hasEnded()) {
        DurableFiles.rename(file, ended.resolve(file.getFileName()));
        forget();
      }
    } catch (IOException e) {
      throw new CommandFailed(
          "the journal in %s cannot be written, so nothing is changed: %s; free space there or mend the disk"
              .formatted(folder, e.getMessage()),
          e);
    }
  }

  private void forget() throws IOException {
    var old = names(ended);
    for (var name : old.subList(0, Math.max(0, old.size() - ENDED_KEPT))) {
      Files.deleteIfExists(ended.resolve(name));
    }
  }

  /// Plans that were begun and have not ended, oldest first.
  public List<PlanEntry<S>> unfinished() throws CommandFailed {
    var entries = new ArrayList<PlanEntry<S>>();
    try {
      if (Files.isDirectory(folder)) {
        for (var name : names(folder)) {
          var entry = read(folder.resolve(name));
          if (!entry.hasEnded()) {
            entries.add(entry);
          }
        }
      }
    } catch (IOException e) {
      throw new CommandFailed(
          "the journal in %s cannot be read: %s".formatted(folder, e.getMessage()), e);
    }
    return entries;
  }

  /// The plan of that name, if it was begun and has not ended.
  public Optional<PlanEntry<S>> unfinished(String id) throws CommandFailed {
    return unfinished().stream().filter(entry -> entry.id().equals(id)).findFirst();
  }

  private static List<String> names(Path directory) throws IOException {
    try (var files = Files.list(directory)) {
      return files
          .map(file -> file.getFileName().toString())
          .filter(name -> name.endsWith(ENDING))
          .sorted()
          .toList();
    }
  }

  private PlanEntry<S> read(Path file) throws IOException, CommandFailed {
    var bytes = Files.readAllBytes(file);
    try {
      return PlanEntry.decode(bytes, step);
    } catch (InvalidJson | RuntimeException e) {
      throw new CommandFailed(
          "%s tells of a plan that was begun and cannot be read: %s; look at the system, then move the file away"
              .formatted(file, Words.printable(String.valueOf(e.getMessage()))),
          e);
    }
  }
}
