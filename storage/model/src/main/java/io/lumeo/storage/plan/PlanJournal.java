package io.lumeo.storage.plan;

import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.common.json.InvalidJson;
import io.lumeo.common.text.Words;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageFailure.CommandFailed;
import io.lumeo.storage.StorageFailure.Denied;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Write-ahead journal of running plans: one file each, replaced atomically before and after every
/// step and synced before the step starts. So every change to a system is on record.
///
/// The directory may be another user's. Anybody's plans are listed, but steps are handed out only
/// if the caller or root wrote them: they are run with the caller's rights.
///
/// Safe for use by several threads as long as each writes another plan.
///
/// @param <S> what its system runs as one step
public final class PlanJournal<S> {
  private static final String ENDING = ".json";

  /// How many ended plans are kept as history.
  private static final int ENDED_KEPT = 200;

  private static final int MAX_ENTRY_BYTES = 256 << 20;

  private final Path dir;
  private final Path ended;
  private final Class<S> step;

  /// A journal in a directory, which is made when it is first needed.
  ///
  /// @param step a record class
  public PlanJournal(Path dir, Class<S> step) {
    this.dir = dir;
    this.ended = dir.resolve("ended");
    this.step = step;
  }

  /// Returns when the entry is on the disk.
  public void write(PlanEntry<S> entry) throws CommandFailed {
    try (var running = TrustedDirectory.makeForOwner(dir);
        var history = TrustedDirectory.makeForOwner(ended)) {
      var name = entry.id() + ENDING;
      running.write(name, entry.encode(), TrustedDirectory.READABLE);
      running.flush();
      if (entry.hasEnded()) {
        running.move(name, history);
        running.flush();
        forget(history);
      }
    } catch (IOException e) {
      throw new CommandFailed(
          "the journal in %s cannot be written, so nothing is changed: %s; free space there or mend the disk"
              .formatted(dir, e.getMessage()),
          e);
    }
  }

  private static void forget(TrustedDirectory history) throws IOException {
    var old = names(history);
    for (var name : old.subList(0, Math.max(0, old.size() - ENDED_KEPT))) {
      history.delete(name);
    }
  }

  /// Plans that were begun and have not ended, whoever began them, oldest first.
  public List<UnfinishedPlan> unfinished() throws CommandFailed {
    var plans = new ArrayList<UnfinishedPlan>();
    if (Files.isDirectory(dir)) {
      try (var running = TrustedDirectory.open(dir)) {
        for (var name : names(running)) {
          listed(running, name).ifPresent(plans::add);
        }
      } catch (IOException e) {
        throw unreadable(e);
      }
    }
    return plans;
  }

  private Optional<UnfinishedPlan> listed(TrustedDirectory running, String name)
      throws IOException, CommandFailed {
    try {
      var entry = decode(name, running.readShared(name, MAX_ENTRY_BYTES));
      return entry.hasEnded() ? Optional.empty() : Optional.of(entry.unfinished());
    } catch (NoSuchFileException _) {
      return Optional.empty(); // it has just ended
    }
  }

  /// The plan of that name, if it was begun and has not ended.
  public Optional<UnfinishedPlan> unfinished(String id) throws CommandFailed {
    return unfinished().stream().filter(half -> half.plan().id().equals(id)).findFirst();
  }

  /// The same with its steps, to finish or undo it.
  ///
  /// @throws Denied if somebody besides the caller and root can have written them
  public Optional<PlanEntry<S>> toResume(String id) throws StorageFailure {
    if (unfinished(id).isEmpty()) {
      return Optional.empty();
    }
    var name = id + ENDING;
    try (var running = TrustedDirectory.open(dir)) {
      return Optional.of(decode(name, running.readOwn(name, MAX_ENTRY_BYTES)))
          .filter(entry -> entry.id().equals(id) && !entry.hasEnded());
    } catch (StorageException.Denied foreign) {
      throw new Denied(
          "plan %s is ended only by the user who began it, or by that user's server: %s"
              .formatted(id, foreign.getMessage()));
    } catch (IOException e) {
      throw unreadable(e);
    }
  }

  private CommandFailed unreadable(IOException e) {
    return new CommandFailed(
        "the journal in %s cannot be read: %s".formatted(dir, e.getMessage()), e);
  }

  private static List<String> names(TrustedDirectory directory) throws IOException {
    return directory.names().stream().filter(name -> name.endsWith(ENDING)).toList();
  }

  private PlanEntry<S> decode(String name, byte[] bytes) throws CommandFailed {
    try {
      return PlanEntry.decode(bytes, step);
    } catch (InvalidJson | RuntimeException e) {
      throw new CommandFailed(
          "%s tells of a plan that was begun and cannot be read: %s; look at the system, then move the file away"
              .formatted(dir.resolve(name), Words.printable(String.valueOf(e.getMessage()))),
          e);
    }
  }
}
